// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

interface IERC20 {
    function balanceOf(address holder) external view returns (uint256);
    function transfer(address receiver, uint256 amount) external returns (bool);
    function transferFrom(address holder, address receiver, uint256 amount) external returns (bool);
}

/// Holds an ERC-20 token while it circulates in an aergo ledger. The link's witnesses report each deposit to the ledger,
/// and vote there on each release. Anyone may hand in their votes; the gateway keeps only the outcome.
///
/// After start, there is no owner: only more than two thirds of the witnesses' weight moves tokens or changes the witnesses.
contract Gateway {
    struct Release {
        bytes32 id; // of the ledger's message
        address receiver;
        uint256 amount;
        uint256 deadline; // the last block.timestamp at which it counts
    }

    IERC20 public immutable token;
    /// The lineage of the ledger, and the name of the token's contract there.
    bytes32 public immutable ledger;
    string public coin;
    /// The block that created the gateway. Witnesses look for deposits from there on.
    uint256 public immutable createdAt;
    address private immutable founder;

    uint256 private epoch; // counts the sets of witnesses; 0 before start
    uint256 private quorum;
    address[] private members;
    mapping(address => uint256) private weightOf;

    uint256 public deposits;
    /// Who gets a deposit back if the ledger refuses it, by the deposit's number.
    mapping(uint256 => address) public depositor;
    /// The block that released the tokens of a message, or 0.
    mapping(bytes32 => uint256) public releasedAt;

    event Deposited(uint256 number, string receiver, uint256 amount);
    event Released(bytes32 indexed id, address indexed receiver, uint256 amount);
    event Rotated(uint256 indexed epoch, address[] witnesses, uint256[] weights, uint256 quorum);

    constructor(IERC20 token_, bytes32 ledger_, string memory coin_) {
        require(address(token_).code.length > 0, "the token is no contract");
        (token, ledger, coin) = (token_, ledger_, coin_);
        (founder, createdAt) = (msg.sender, block.number);
    }

    /// Names the first witnesses, in ascending order. Whoever created the gateway calls it, once.
    function start(address[] calldata first, uint256[] calldata weights, uint256 needed) external {
        require(msg.sender == founder && epoch == 0, "only the founder starts, and only once");
        appoint(first, weights, needed);
    }

    /// Replaces the witnesses, with the votes of the present ones.
    function rotate(address[] calldata next, uint256[] calldata weights, uint256 needed, bytes calldata votes) external {
        checkVotes(keccak256(abi.encode("aergo/rotate/v1", block.chainid, this, epoch, next, weights, needed)), votes);
        appoint(next, weights, needed);
    }

    /// Locks tokens that the caller has approved, for a receiver in the ledger.
    function deposit(string calldata receiver, uint256 amount) external {
        require(epoch > 0, "the gateway has not started");
        require(amount > 0 && bytes(receiver).length > 0 && bytes(receiver).length <= 256, "name a receiver and an amount");

        uint256 before = token.balanceOf(address(this));
        callToken(abi.encodeCall(IERC20.transferFrom, (msg.sender, address(this), amount)));
        require(token.balanceOf(address(this)) == before + amount, "the token delivered another amount");

        depositor[++deposits] = msg.sender;
        emit Deposited(deposits, receiver, amount);
    }

    /// Checks the votes for a list of releases once, and pays those whose bits are set in chosen. The choice lets the caller
    /// leave out a release that would revert, so that it does not hold up the others.
    function release(Release[] calldata list, uint256 chosen, bytes calldata votes) external {
        checkVotes(keccak256(abi.encode("aergo/release/v1", block.chainid, this, list)), votes);

        for (uint256 i = 0; i < list.length; i++) {
            if ((chosen >> i) & 1 == 0) continue;
            Release calldata r = list[i];
            require(releasedAt[r.id] == 0, "released already");
            require(block.timestamp <= r.deadline, "the deadline has passed");

            releasedAt[r.id] = block.number;
            callToken(abi.encodeCall(IERC20.transfer, (r.receiver, r.amount)));
            emit Released(r.id, r.receiver, r.amount);
        }
    }

    /// Returns the epoch, the witnesses, their weights, and the weight that decides.
    function witnesses() external view returns (uint256, address[] memory, uint256[] memory weights, uint256) {
        weights = new uint256[](members.length);
        for (uint256 i = 0; i < members.length; i++) {
            weights[i] = weightOf[members[i]];
        }
        return (epoch, members, weights, quorum);
    }

    /// The quorum is stated, because the ledger also counts witnesses who have no address here yet.
    function appoint(address[] calldata next, uint256[] calldata weights, uint256 needed) private {
        require(next.length == weights.length && next.length <= 64, "up to 64 witnesses, each with a weight");
        for (uint256 i = 0; i < members.length; i++) {
            delete weightOf[members[i]];
        }

        uint256 total = 0;
        for (uint256 i = 0; i < next.length; i++) {
            require(next[i] > (i == 0 ? address(0) : next[i - 1]), "the witnesses do not ascend");
            weightOf[next[i]] = weights[i];
            total += weights[i];
        }
        require(3 * needed > 2 * total && needed <= total, "the quorum is not above two thirds, or out of reach");

        (members, quorum) = (next, needed);
        emit Rotated(++epoch, next, weights, needed);
    }

    /// A vote is r, s and v. The signers ascend, so none counts twice, and a bad signature, which gives address 0, is refused.
    function checkVotes(bytes32 digest, bytes calldata votes) private view {
        require(epoch > 0, "the gateway has not started");
        require(votes.length % 65 == 0, "a vote has 65 bytes");

        address last = address(0);
        uint256 weight = 0;
        for (uint256 i = 0; i < votes.length; i += 65) {
            address signer = ecrecover(digest, uint8(votes[i + 64]), bytes32(votes[i:i + 32]), bytes32(votes[i + 32:i + 64]));
            require(signer > last, "the signers do not ascend");
            weight += weightOf[signer];
            last = signer;
        }
        require(weight >= quorum, "the votes are no quorum");
    }

    /// Some tokens return nothing, and others return false instead of reverting.
    function callToken(bytes memory input) private {
        (bool ok, bytes memory answer) = address(token).call(input);
        require(ok && (answer.length == 0 || abi.decode(answer, (bool))), "the token refused the transfer");
    }
}
