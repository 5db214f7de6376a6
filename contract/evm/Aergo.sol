// SPDX-License-Identifier: Apache-2.0
pragma solidity >=0.8.0;

/// Calls the contracts of a repository that are written in other languages.
///
/// A signature names a function, the types of its arguments and, in a second list, those of its answer:
/// "token.balance(string)(uint256)". Arguments and answers are encoded as by abi.encode. A refusal reverts with
/// Error(string), which try and catch take. The called function sees "evm:" and the address as its caller.
interface IAergo {
    /// Runs a function. What it changes is undone if the calling code reverts.
    function run(string calldata signature, bytes calldata arguments) external returns (bytes memory answer);

    /// Runs a function for its answer, and undoes what it changes.
    function read(string calldata signature, bytes calldata arguments) external view returns (bytes memory answer);
}

IAergo constant AERGO = IAergo(address(uint160(0xae60)));
