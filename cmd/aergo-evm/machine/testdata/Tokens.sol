// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
import {ERC721} from "@openzeppelin/contracts/token/ERC721/ERC721.sol";

contract Coin is ERC20("Coin", "COIN") {
    constructor() { _mint(msg.sender, 1_000_000); }
}

contract Art is ERC721("Art", "ART") {
    constructor() {
        _mint(msg.sender, 1);
        _mint(msg.sender, 2);
    }
}
