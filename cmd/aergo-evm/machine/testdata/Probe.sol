// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

import {AERGO} from "Aergo.sol";

/// A token, and a function for each way to reach the other languages. Probe.hex is what compile.js makes of it.
contract Probe {
    mapping(address => uint256) public balanceOf;
    uint256 public count;
    uint256 public transient lock;

    event Transfer(address indexed from, address indexed to, uint256 amount);
    event Counted(uint256 count);

    constructor(uint256 supply) { balanceOf[msg.sender] = supply; }

    function transfer(address to, uint256 amount) external returns (bool) {
        require(balanceOf[msg.sender] >= amount, "too little");
        balanceOf[msg.sender] -= amount;
        balanceOf[to] += amount;
        emit Transfer(msg.sender, to, amount);
        return true;
    }

    function bump() public returns (uint256) {
        emit Counted(++count);
        return count;
    }

    function shout(uint256 times) external { for (uint256 i; i < times; i++) emit Counted(i); }
    function spin() external pure { while (true) {} }
    function setLock(uint256 to) external { lock = to; }
    function context() external payable returns (address, uint256, uint256, uint256, uint256) {
        return (msg.sender, msg.value, block.chainid, block.number, block.timestamp);
    }

    /// Counts before and after a call, and returns the count with the call's answer.
    function around(string calldata f, bytes calldata args) public returns (uint256, bytes memory) {
        bump();
        bytes memory answer = AERGO.run(f, args);
        return (bump(), answer);
    }

    function locked(string calldata f, bytes calldata args) external returns (uint256, bytes memory) {
        lock = 7;
        return around(f, args);
    }

    function regret(string calldata f, bytes calldata args) external {
        around(f, args);
        revert("regret");
    }

    /// Each returns why an inner call has failed, and goes on.
    function catchRefusal(string calldata f, bytes calldata args) external returns (string memory why) {
        bump();
        try AERGO.run(f, args) {} catch Error(string memory reason) { why = reason; }
        bump();
    }

    function catchRegret(string calldata f, bytes calldata args) external returns (string memory why) {
        bump();
        try this.regret(f, args) {} catch Error(string memory reason) { why = reason; }
        bump();
    }

    function ask(string calldata f, bytes calldata args) external view returns (uint256) {
        return abi.decode(AERGO.read(f, args), (uint256));
    }

    /// Says which of four ways around the rules of the bridge work.
    function sneak(string calldata f, bytes calldata args) external payable returns (bool[4] memory works) {
        bytes memory input = abi.encodeCall(AERGO.run, (f, args));
        (works[0],) = address(AERGO).staticcall{gas: 500_000}(input);
        (works[1],) = address(AERGO).delegatecall(input);
        (works[2],) = address(uint160(0xae61)).call(bytes.concat(abi.encode(500_000, msg.sender), input));
        (works[3],) = address(AERGO).call{value: msg.value}(input);
    }
}
