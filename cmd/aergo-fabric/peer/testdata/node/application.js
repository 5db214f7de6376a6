// Uses the test chaincode through Fabric's client library: node application.js ADDRESS
// The environment has the client's CERTIFICATE and KEY, and the peer's TLS_CERTIFICATE, all in PEM.
const assert = require('node:assert/strict');
const crypto = require('node:crypto');
const grpc = require('@grpc/grpc-js');
const { checkpointers, connect, signers, StatusCode } = require('@hyperledger/fabric-gateway');

const text = (bytes) => Buffer.from(bytes).toString();

async function firstEvent(events) {
  for await (const event of events) {
    events.close();
    return event;
  }
}

async function main() {
  const { CERTIFICATE, KEY, TLS_CERTIFICATE } = process.env;
  const client = new grpc.Client(process.argv[2], grpc.credentials.createSsl(Buffer.from(TLS_CERTIFICATE)), {
    'grpc.ssl_target_name_override': 'peer',
  });
  const identity = { mspId: 'Org1', credentials: Buffer.from(CERTIFICATE) };
  const network = connect({ client, identity, signer: signers.newPrivateKeySigner(crypto.createPrivateKey(KEY)) }).getNetwork('trade');
  const contract = network.getContract('assets');

  assert.equal(text(await contract.submitTransaction('run', 'creator', 'put a 1', 'event made 1')), 'Org1\n\n');
  assert.equal(text(await contract.evaluateTransaction('run', 'get a')), '1');
  assert.equal(text(await contract.evaluate('run', { arguments: ['transient pin'], transientData: { pin: '7' } })), '7');
  await assert.rejects(contract.submit('run', { endorsingOrganizations: ['Org1'] }), { code: grpc.status.UNIMPLEMENTED });
  await assert.rejects(contract.submitTransaction('run', 'fail'), (error) => {
    return error.code === grpc.status.ABORTED && error.details[0].message === 'chaincode response 500, no command fail';
  });
  await assert.rejects(contract.submitTransaction('run', 'service'), (error) => error.details[0].message.includes('differs'));

  const endorse = (...commands) => contract.newProposal('run', { arguments: commands }).endorse();
  const submit = async (transaction) => (await transaction.submit()).getStatus();
  const stale = await endorse('get b', 'put c 1');
  const phantom = await endorse('range a c', 'put c 2');
  const valid = await submit(await endorse('put b 1', 'event added 2'));
  assert.equal(valid.code, StatusCode.VALID);
  assert.equal((await submit(stale)).code, StatusCode.MVCC_READ_CONFLICT);
  assert.equal((await submit(phantom)).code, StatusCode.PHANTOM_READ_CONFLICT);

  const checkpoint = checkpointers.inMemory();
  await checkpoint.checkpointChaincodeEvent(await firstEvent(await network.getChaincodeEvents('assets', { startBlock: 0n })));
  const event = await firstEvent(await network.getChaincodeEvents('assets', { checkpoint }));
  assert.deepEqual(
    [event.chaincodeName, event.eventName, text(event.payload), event.transactionId, event.blockNumber],
    ['assets', 'added', '2', valid.transactionId, valid.blockNumber],
  );
  client.close();
}

main();
