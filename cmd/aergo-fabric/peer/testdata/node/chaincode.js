// The test chaincode of chaincode_test.go, on Fabric's shim: node chaincode.js NAME ADDRESS
const net = require('node:net');
const os = require('node:os');
const shim = require('fabric-shim');

const [service, address] = process.argv.slice(2);

// Values need not be UTF-8, so all output is built from one character for each byte.
const raw = (data) => Buffer.from(data).toString('latin1');
const formatRow = (row) => raw(row.key).replaceAll('\0', '/') + '=' + raw(row.value);

async function list(iterator, format) {
  const results = [];
  for (let next = await iterator.next(); !next.done; next = await iterator.next()) {
    results.push(format(next.value));
  }
  await iterator.close();
  return results.join(' ');
}

const commands = {
  get: async (stub, key) => raw(await stub.getState(key)),
  // This shim has no batches.
  getMany: async (stub, ...keys) => (await Promise.all(keys.map((key) => commands.get(stub, key)))).join(),
  batch: () => '',
  put: async (stub, key, value) => raw(await stub.putState(key, Buffer.from(value))),
  putHex: (stub, key, digits) => commands.put(stub, key, Buffer.from(digits, 'hex')),
  delete: async (stub, key) => raw(await stub.deleteState(key)),
  index: (stub, type, ...attributes) => commands.put(stub, stub.createCompositeKey(type, attributes), 'x'),
  range: async (stub, start, stop) => list(await stub.getStateByRange(start, stop), formatRow),
  lookup: async (stub, type, ...attributes) => list(await stub.getStateByPartialCompositeKey(type, attributes), formatRow),
  async page(stub, size, bookmark) {
    const { iterator, metadata } = await stub.getStateByRangeWithPagination('', '', Number(size), bookmark);
    return `${await list(iterator, formatRow)} (${metadata.fetchedRecordsCount}, next ${metadata.bookmark})`;
  },
  query: async (stub, query) => list(await stub.getQueryResult(query), formatRow),
  async queryPages(stub, query, size) {
    const pages = [];
    for (let bookmark = ''; ; ) {
      const { iterator, metadata } = await stub.getQueryResultWithPagination(query, Number(size), bookmark);
      pages.push(await list(iterator, formatRow));
      if (metadata.fetchedRecordsCount < Number(size)) {
        return pages.join(' | ');
      }
      bookmark = metadata.bookmark;
    }
  },
  history: async (stub, key) => list(await stub.getHistoryForKey(key), (change) => (change.isDelete ? 'deleted' : raw(change.value))),
  event: (stub, name, payload) => stub.setEvent(name, Buffer.from(payload)),
  async call(stub, contract, ...args) {
    const response = await stub.invokeChaincode(contract, args);
    return `${response.status} ${raw(response.message)}${raw(response.payload)}`;
  },
  creator: (stub) => new shim.ClientIdentity(stub).getMSPID(),
  transient: (stub, name) => raw(stub.getTransient().get(name)),
  service: () => service,
  sign: (stub, key) => commands.put(stub, key, service),
  interfaces: () => Object.keys(os.networkInterfaces()).join(' '),
  dial: (stub, target) =>
    new Promise((resolve) => {
      const [host, port] = target.split(':');
      const socket = net.connect(Number(port), host, () => socket.end(() => resolve('connected')));
      socket.on('error', () => resolve('unreachable'));
    }),
  exit: () => process.exit(1),
  async queryPrivate(stub, query) {
    const result = await stub.getPrivateDataQueryResult('secrets', query);
    return list(result.iterator ?? result, formatRow);
  },
  getPrivate: async (stub, key) => raw(await stub.getPrivateData('secrets', key)),
  putPrivate: (stub, key) => stub.putPrivateData('secrets', key, Buffer.from('x')),
  restrict: (stub, key) => stub.setStateValidationParameter(key, Buffer.from('x')),
  ignore: (stub, command, ...args) => commands[command](stub, ...args).catch(() => ''),
};

const chaincode = {
  Init: () => shim.success(),
  async Invoke(stub) {
    const lines = [];
    try {
      for (const line of stub.getFunctionAndParameters().params) {
        const [command, ...args] = line.split(' ').map((word) => word.replaceAll('_', '').replaceAll('~', ' '));
        if (!commands[command]) {
          return shim.error('no command ' + command);
        }
        lines.push(await commands[command](stub, ...args));
      }
    } catch (error) {
      return shim.error(error.message);
    }
    return shim.success(Buffer.from(lines.join('\n'), 'latin1'));
  },
};

shim.server(chaincode, { ccid: service, address }).start().then(() => console.log('listening'));
