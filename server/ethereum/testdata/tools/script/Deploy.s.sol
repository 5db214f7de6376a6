// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

import {Ticket, Token} from "../contracts/Shop.sol";

interface Cheats {
    function startBroadcast() external;
}

contract Deploy {
    function run() external {
        Cheats(address(uint160(uint256(keccak256("hevm cheat code"))))).startBroadcast();

        Token token = new Token(1000);
        Ticket ticket = new Ticket(token);
        token.approve(address(ticket), 100);
        for (uint256 i = 0; i < 10; i++) {
            ticket.buy();
        }
    }
}
