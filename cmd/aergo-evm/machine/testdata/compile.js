// Compiles a contract with npm's solc, and prints its code in hexadecimal digits:
//
//	NODE_PATH=FOLDER/node_modules node compile.js FILE.sol CONTRACT
const fs = require("fs"), path = require("path"), solc = require("solc");

const [file, name] = process.argv.slice(2);
const input = {
  language: "Solidity",
  sources: { main: { content: fs.readFileSync(file, "utf8") } },
  settings: {
    evmVersion: "cancun",
    optimizer: { enabled: true },
    metadata: { appendCBOR: false },
    outputSelection: { main: { [name]: ["evm.bytecode.object"] } },
  },
};
const find = (wanted) => wanted === "Aergo.sol" ? path.join(__dirname, "../../../../contract/evm", wanted) : require.resolve(wanted);
const read = (wanted) => ({ contents: fs.readFileSync(find(wanted), "utf8") });

const output = JSON.parse(solc.compile(JSON.stringify(input), { import: read }));
for (const e of output.errors ?? []) {
  if (e.severity === "error") throw new Error(e.formattedMessage);
}
console.log("0x" + output.contracts.main[name].evm.bytecode.object);
