import { expect, test } from 'vitest';
import {
  type Envelope,
  type RaftCoreInput,
  logIndex,
  type Message,
  nodeId,
  toTerm,
} from '../../raft/core/types.ts';
import { heartbeatInput, ScriptedCluster } from './testing/scripted-cluster.ts';

const read: RaftCoreInput = { type: 'read', id: 5 };
const to = (node: string, message: Message): Envelope => ({ to: nodeId(node), message });
const from = (node: string, message: Message): RaftCoreInput => {
  return { type: 'message', from: nodeId(node), message };
};
const readIndexRequest = (ask: number): Message => {
  return { type: 'read-index', term: toTerm(1), ask, lease: false };
};
const readIndexResponse = (ask: number, lease = false): Message => {
  return { type: 'read-index-response', term: toTerm(1), ask, readIndex: logIndex(1), lease };
};

/** Creates five nodes led by n1, where n2 has requested a read index for a pending read. */
function withPendingRead(): ScriptedCluster {
  const cluster = new ScriptedCluster(5).electLeader('n1', 1);
  cluster.emitScriptedStep('n2', { term: 1 }, [heartbeatInput('n1', 1)]);
  return cluster.emitScriptedStep('n2', { messages: [to('n1', readIndexRequest(1))] }, [read]);
}

test('granting a read index before reaching a majority violates read-confirmed (thesis §6.4)', () => {
  const cluster = withPendingRead().emitScriptedStep('n3', { term: 1 }, [heartbeatInput('n1', 1)]);
  expect(
    cluster.emitScriptedStep('n1', { messages: [to('n2', readIndexResponse(1))] }).firstViolation,
  ).toBe(
    'read-confirmed: n1 confirmed a linearizable read of n2 as leader of term 1, but only n1, ' +
      'n3 (of 5 voters) heard from it after the read arrived',
  );
});

test('heartbeats that reach a majority after a read index request confirm the read (thesis §6.4)', () => {
  const cluster = withPendingRead();
  for (const node of ['n3', 'n4'])
    cluster.emitScriptedStep(node, { term: 1 }, [heartbeatInput('n1', 1)]);
  cluster.emitScriptedStep('n1', { messages: [to('n2', readIndexResponse(1))] });
  cluster.emitScriptedStep('n2', { reads: [5] }, [from('n1', readIndexResponse(1))]);
  expect(cluster.firstViolation).toBeUndefined();
});

test('using a read index requested before the read arrived violates read-confirmed (thesis §6.4)', () => {
  const cluster = withPendingRead();
  cluster.emitScriptedStep('n2', {}, [{ type: 'read', id: 6 }]);
  expect(
    cluster.emitScriptedStep('n2', { reads: [5, 6] }, [from('n1', readIndexResponse(1))])
      .firstViolation,
  ).toBe(
    'read-confirmed: n2 served a read with a read index that it had requested before the read arrived',
  );
});

test('a lease read after a newer election violates lease-exclusive, for local and follower reads (thesis §6.4.1)', () => {
  const broken =
    'lease-exclusive: n1 served a read by its lease as leader of term 1, though n3 was elected in term 2';
  const own = withPendingRead()
    .electLeader('n3', 2)
    .emitScriptedStep('n1', { leaseReads: [7] });
  expect(own.firstViolation).toBe(broken);
  const others = withPendingRead().electLeader('n3', 2);
  expect(
    others.emitScriptedStep('n1', { messages: [to('n2', readIndexResponse(1, true))] })
      .firstViolation,
  ).toBe(broken);
});

test('a lease read needs no quorum round while no newer leader exists (thesis §6.4.1)', () => {
  const cluster = withPendingRead().emitScriptedStep('n1', {
    leaseReads: [7],
    messages: [to('n2', readIndexResponse(1, true))],
  });
  cluster
    .emitScriptedStep('n2', { reads: [5] }, [from('n1', readIndexResponse(1, true))])
    .electLeader('n3', 2);
  cluster.emitScriptedStep('n3', { leaseReads: [8] }).emitScriptedStep('n1', {});
  expect(cluster.firstViolation).toBeUndefined();
});
