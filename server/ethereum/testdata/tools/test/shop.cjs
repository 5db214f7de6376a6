const { expect } = require("chai");
const { ethers, network } = require("hardhat");
const helpers = require("@nomicfoundation/hardhat-network-helpers");

describe("the shop", () => {
  async function deploy() {
    const [ada, ben] = await ethers.getSigners();
    const token = await ethers.deployContract("Token", [1000]);
    const safe = await ethers.deployContract("Safe", { value: 77 });
    return { ada, ben, token, safe };
  }
  const fixture = () => helpers.loadFixture(deploy);

  it("moves tokens", async () => {
    const { ada, ben, token } = await fixture();
    await expect(token.transfer(ben, 5)).to.emit(token, "Transfer").withArgs(ada, ben, 5);
    await expect(token.transfer(ben, 6)).to.changeTokenBalances(token, [ada, ben], [-6, 6]);
  });

  it("begins each test from the snapshot", async () => {
    const { ben, token } = await fixture();
    expect(await token.balanceOf(ben)).to.equal(0);
    expect(await token.queryFilter("Transfer")).to.have.length(1);
    await expect(token.connect(ben).transfer(ben, 1)).to.be.revertedWithCustomError(token, "ERC20InsufficientBalance");
  });

  it("opens the safe at its second", async () => {
    const { ada, safe } = await fixture();
    await helpers.time.setNextBlockTimestamp((await safe.opens()) - 1n);
    await expect(safe.empty()).to.be.revertedWith("too early");
    await helpers.time.setNextBlockTimestamp(await safe.opens());
    await expect(safe.empty()).to.changeEtherBalances([ada, safe], [77, -77]);
    expect(await helpers.time.latest()).to.equal(await safe.opens());
  });

  it("lets time and blocks pass", async () => {
    const { ben, safe } = await fixture();
    await helpers.time.increase(3600);
    await expect(safe.connect(ben).empty()).to.be.revertedWith("not yours");

    const [height, time] = [await helpers.time.latestBlock(), await helpers.time.latest()];
    await helpers.mine(5);
    await network.provider.send("evm_increaseTime", [500]);
    await network.provider.send("evm_mine");
    expect(await helpers.time.latestBlock()).to.equal(height + 6);
    expect(await helpers.time.latest()).to.be.at.least(time + 500);
  });

  it("changes accounts by hand", async () => {
    const { safe } = await fixture();
    const stranger = "0x00000000000000000000000000000000000abcde";
    await helpers.setBalance(stranger, 10n ** 18n);
    await helpers.setNonce(stranger, 7);
    await helpers.setStorageAt(safe.target, 0, stranger);
    await helpers.time.increase(3600);
    await expect(safe.connect(await ethers.getImpersonatedSigner(stranger)).empty()).to.emit(safe, "Emptied").withArgs(77);
    expect(await ethers.provider.getTransactionCount(stranger)).to.equal(8);

    await helpers.setCode(stranger, "0x602a5f5260205ff3");
    expect(BigInt(await ethers.provider.call({ to: stranger }))).to.equal(42);
  });

  it("signs messages and permits", async () => {
    const { ada, ben, token } = await fixture();
    expect(ethers.verifyMessage("hello", await ben.signMessage("hello"))).to.equal(ben.address);

    const { name, version, chainId, verifyingContract } = await token.eip712Domain();
    const fields = { owner: "address", spender: "address", value: "uint256", nonce: "uint256", deadline: "uint256" };
    const types = { Permit: Object.entries(fields).map(([name, type]) => ({ name, type })) };
    const permit = { owner: ada.address, spender: ben.address, value: 9, nonce: 0, deadline: ethers.MaxUint256 };
    const { v, r, s } = ethers.Signature.from(await ada.signTypedData({ name, version, chainId, verifyingContract }, types, permit));
    await token.connect(ben).permit(ada, ben, 9, ethers.MaxUint256, v, r, s);
    expect(await token.allowance(ada, ben)).to.equal(9);
  });
});
