// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
import {ERC20Permit} from "@openzeppelin/contracts/token/ERC20/extensions/ERC20Permit.sol";
import {ERC721} from "@openzeppelin/contracts/token/ERC721/ERC721.sol";

contract Token is ERC20, ERC20Permit {
    constructor(uint256 supply) ERC20("Token", "TOK") ERC20Permit("Token") {
        _mint(msg.sender, supply);
    }
}

// A ticket costs ten tokens.
contract Ticket is ERC721 {
    Token public immutable token;
    uint256 public sold;

    constructor(Token paidIn) ERC721("Ticket", "TIC") {
        token = paidIn;
    }

    function buy() external {
        token.transferFrom(msg.sender, address(this), 10);
        _mint(msg.sender, ++sold);
    }
}

// A safe keeps ether for an hour.
contract Safe {
    address public owner = msg.sender;
    uint256 public opens = block.timestamp + 1 hours;

    event Emptied(uint256 amount);

    constructor() payable {}

    function empty() external {
        require(block.timestamp >= opens, "too early");
        require(msg.sender == owner, "not yours");
        emit Emptied(address(this).balance);
        (bool paid,) = owner.call{value: address(this).balance}("");
        require(paid);
    }
}
