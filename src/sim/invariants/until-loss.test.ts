import { expect, test } from 'vitest';
import { nodeId } from '../../raft/core/types.ts';
import {
  commandEntry,
  makeHardState,
  logFromTerms,
  ScriptedCluster,
} from './testing/scripted-cluster.ts';
import { makeLazyFsyncInvariants } from './until-loss.ts';

/**
 * Creates a cluster that has committed an entry which two of three nodes wrote but did not sync.
 */
function written(): ScriptedCluster {
  const cluster = new ScriptedCluster(3, makeLazyFsyncInvariants).electLeader('n1', 1);
  cluster
    .emitScriptedStep('n2', { term: 1, entries: logFromTerms(1) })
    .emitScriptedStep('n1', { entries: [commandEntry(2, 1)] });
  cluster
    .emitScriptedStep('n2', { entries: [commandEntry(2, 1)] })
    .emitScriptedStep('n1', { commit: 2 });
  return cluster.applyEntries('n1', 1, 2);
}

function failPower(cluster: ScriptedCluster, node: string): void {
  cluster.observer.onEnvironmentEvent({ kind: 'torn-none', node: nodeId(node) });
  cluster.stop(node);
}

test('with lazy fsync, written data counts as stored and must survive a kill', () => {
  const cluster = written();
  cluster
    .sendResponse('n1', cluster.submitRequest('n1', 'command'), 2)
    .stop('n2', { type: 'killed' })
    .start('n2');
  expect(cluster.firstViolation).toBeUndefined();
  expect(cluster.writeWal('n2', { hardState: makeHardState(0) }).firstViolation).toContain(
    'disk-term-never-back',
  );
});

test('with lazy fsync, losing a write in a power failure is no violation', () => {
  const cluster = written();
  failPower(cluster, 'n2');
  cluster.start('n2', { hardState: makeHardState(1, 'n1'), entries: [] });
  cluster
    .writeWal('n2', { entries: [commandEntry(1, 2)] })
    .sendResponse('n1', cluster.submitRequest('n1', 'command'), 2);
  expect(cluster.firstViolation).toBeUndefined();
});

test('with lazy fsync, losing synced data or refusing to start is still a violation', () => {
  const short = written().syncWal('n2');
  failPower(short, 'n2');
  expect(
    short.start('n2', { hardState: makeHardState(1, 'n1'), entries: logFromTerms(1) })
      .firstViolation,
  ).toBe('synced-found-again: n2 synced entry 2 of term 1 but recovered nothing at that index');
  const refusing = written();
  failPower(refusing, 'n2');
  refusing.stop('n2', { type: 'refused', error: new Error('damage') });
  expect(refusing.firstViolation).toContain('node-failed: n2 refused to start');
});
