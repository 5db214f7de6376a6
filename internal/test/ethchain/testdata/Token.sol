// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

/// Gives its creator 1,000 tokens, and refuses to pay address 0xbad.
contract Token is ERC20 {
    constructor() ERC20("Token", "T") {
        _mint(msg.sender, 1000);
    }

    function _update(address from, address to, uint256 amount) internal virtual override {
        require(to != address(0xbad), "barred");
        super._update(from, to, amount);
    }
}

/// Burns one token of each transfer.
contract TaxedToken is Token {
    function _update(address from, address to, uint256 amount) internal override {
        super._update(from, to, amount);
        if (from != address(0)) super._update(to, address(0), 1);
    }
}

/// Takes any amount and returns nothing, but answers a transfer with false.
contract OddToken {
    mapping(address => uint256) public balanceOf;

    function approve(address, uint256) external {}

    function transferFrom(address, address to, uint256 amount) external {
        balanceOf[to] += amount;
    }

    function transfer(address, uint256) external pure returns (bool) {
        return false;
    }
}
