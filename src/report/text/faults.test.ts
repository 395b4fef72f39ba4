import { expect, test } from 'vitest';
import type { AdminOperationRecord, DiskObservation } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { describeFault } from './faults.ts';
import { lookUpEffects } from '../../../nemesis/index.ts';

type Injected = Extract<FaultRecord, { outcome: 'injected' }>;

function fault(change: Partial<Injected>): FaultRecord {
  return {
    fault: 2,
    kind: 'membership',
    shape: 'replace',
    effects: lookUpEffects({ kind: 'membership', shape: 'replace', ...change }),
    outcome: 'injected',
    victims: ['n2', 'n6'],
    leader: null,
    value: null,
    atNs: SECOND,
    durationNs: SECOND,
    startedNs: 2 * SECOND,
    healedNs: 3 * SECOND,
    required: ['members-changed'],
    election: null,
    processes: [],
    victimOperations: { ok: 10, fail: 1, info: 2, servedElsewhere: 0 },
    ...change,
  };
}

const request = (change: Partial<AdminOperationRecord>): AdminOperationRecord => ({
  asked: ['n1', 'n3', 'n6'],
  outcome: { type: 'done' },
  attempts: 1,
  startedNs: 1.88 * SECOND,
  endedNs: 2 * SECOND,
  ...change,
});

const members = {
  before: ['n1', 'n2', 'n3'],
  asked: ['n1', 'n3', 'n6'],
  after: ['n1', 'n3', 'n6'],
  joined: [{ node: 'n6', lastApplied: 40 }],
  committed: 38,
};

test('a membership fault is described with the final voters and the duration of the change', () => {
  expect(describeFault(fault({ members, requests: [request({})] }))).toMatch(
    /^fault 3 {2}membership:replace {2}on n2, n6 {2}2\.000 s to 3\.000 s: 3 .*n1, n3, n6.*120 ms$/,
  );
});

test("a rejected membership change is described with the store's error", () => {
  const outcome = { type: 'refused', error: '409 "another change is under way"' } as const;
  expect(describeFault(fault({ members, requests: [request({ outcome })] }))).toMatch(
    /n1, n3, n6.*409 "another change is under way"/,
  );
});

test('a leadership transfer is described with each new leader, its term and the delay', () => {
  const round = [
    request({ asked: 'n2', led: { term: 4, termBefore: 3 } }),
    request({ asked: 'n3', led: { term: 5, termBefore: 4 }, endedNs: 1.88 * SECOND + MILLISECOND }),
  ];
  const describeEffects = describeFault(
    fault({
      kind: 'transfer',
      shape: 'round',
      victims: ['n2', 'n3'],
      required: ['led-by-target'],
      requests: round,
    }),
  );
  expect(describeEffects).toMatch(/n2 .*term 4 .*120 ms, n3 .*term 5 .*1\.00 ms/);
});

test('clock, CPU, memory and restart faults are described with the observations on their victims', () => {
  const describeEffects = (kind: string, change: Partial<Injected>): string =>
    describeFault(fault({ kind, victims: ['n2'], ...change })).replace(/^.*succeed, /, '');
  const observation = { node: nodeId('n2'), moment: 'in-force' } as const;
  const before = { ...observation, moment: 'before' } as const;
  const shortage = {
    type: 'shortage',
    throttledNs: 0,
    memoryLeftBytes: null,
    isKilled: false,
  } as const;
  const clock = (aheadNs: number) => [
    { type: 'clock', ...before, aheadNs: 0 } as const,
    { type: 'clock', ...observation, aheadNs } as const,
  ];
  const required = ['clock-jumped'];
  expect(describeEffects('clock', { required, seen: clock(20 * SECOND) })).toMatch(
    /n2.*20\.0 s ahead/,
  );
  expect(describeEffects('clock', { required, seen: clock(-20 * SECOND) })).toMatch(
    /n2.*20\.0 s behind/,
  );
  // Throttling from an earlier fault is not counted.
  const throttled = [
    { ...shortage, ...before, throttledNs: 3 * SECOND },
    { ...shortage, ...observation, throttledNs: 4 * SECOND },
  ];
  expect(describeEffects('cpu', { required: ['cpu-throttled'], seen: throttled })).toMatch(
    /n2.* 1\.00 s/,
  );
  const killed = { ...shortage, ...observation, isKilled: true };
  expect(describeEffects('memory', { required: ['memory-short'], seen: [killed] })).toMatch(
    /n2.*killed/,
  );
  const unnoticed = [
    { ...killed, isKilled: false },
    { ...killed, moment: 'healed' as const },
  ];
  expect(describeEffects('memory', { required: ['memory-short'], seen: unnoticed })).toMatch(
    /n2.*killed/,
  );
  const short = { ...shortage, ...observation, memoryLeftBytes: 100_000 };
  expect(describeEffects('memory', { required: ['memory-short'], seen: [short] })).toMatch(
    /n2.*97 KiB/,
  );
  const restart = { type: 'restart', node: observation.node, pidBefore: 1, pidAfter: 2 } as const;
  const times = { endedByItself: true, endedNs: SECOND, servesNs: 2 * SECOND };
  const restarted = { required: ['restarted-in-turn'], seen: [{ ...restart, ...times }] };
  expect(describeEffects('rolling', restarted)).toMatch(/n2.* 1\.00 s/);
});

test('a disk fault is described by its effect, with nodes of the same effect grouped', () => {
  const [n1, n2] = [nodeId('n1'), nodeId('n2')];
  const write = { type: 'write', isHealed: false, error: null, tookNs: SECOND } as const;
  const damage = { type: 'damage', wanted: 'bit-flip', done: 'bit-flip' } as const;
  const lost = { type: 'power-failure', hasSynced: true, hasUnsynced: false } as const;
  const owed = {
    write: 'disk-refused',
    'power-failure': 'unsynced-lost',
    damage: 'damage-met',
    wipe: 'data-deleted',
    storage: 'site-reached',
  };
  const describeEffects = (...disks: readonly [DiskObservation, ...DiskObservation[]]): string =>
    describeFault(fault({ kind: 'disk', required: [owed[disks[0].type]], disks })).replace(
      /^.*succeed, /,
      '',
    );
  const full = { ...write, error: 'ENOSPC' };
  expect(
    describeEffects(
      { ...full, node: n1 },
      { ...full, node: n2 },
      { ...write, node: n1, isHealed: true },
    ),
  ).toMatch(/^n1, n2 .*\(ENOSPC\)$/);
  expect(describeEffects({ ...write, node: n1 })).toMatch(/n1.* 1\.00 s/);
  expect(describeEffects({ ...lost, node: n1 }, { ...lost, node: n2 })).toMatch(/^n1, n2 .*synced/);
  expect(
    describeEffects(
      { ...damage, node: n1, file: 'wal-1.log@70', answer: 'refused' },
      { ...damage, node: n2, file: 'snapshot-5@9', answer: 'served' },
    ),
  ).toMatch(/n1 (refused|rejected).*wal-1\.log@70, n2 (?!refused|rejected).*snapshot-5@9/);
});

test('a partition is described with its injection time if that was recorded', () => {
  const cut: Partial<Injected> = {
    kind: 'partition',
    required: ['links-cut'],
    links: {
      links: 4,
      forwardedBytes: 0,
      leaked: [],
      heldFromVictimsBytes: 0,
      heldToVictimsBytes: 0,
    },
  };
  expect(describeFault(fault(cut))).toMatch(/4 links[^\d]*0 bytes/);
  expect(describeFault(fault({ ...cut, injectionNs: 62 * MILLISECOND }))).toMatch(
    /4 links.*62\.0 ms.*0 bytes/,
  );
});

test.each([
  ['stop', true, 'n2 served again'],
  ['stop', false, 'n2 did not stop in time, was killed, and served again'],
  ['kill', false, 'n2 served again'],
])('rolling:%s with a graceful exit (%s) says "%s"', (shape, endedByItself, text) => {
  const times = { pidBefore: 1, pidAfter: 2, endedNs: SECOND, servesNs: 2 * SECOND };
  const seen = [{ type: 'restart', node: nodeId('n2'), endedByItself, ...times }] as const;
  const restart = fault({ kind: 'rolling', shape, required: ['restarted-in-turn'], seen });
  expect(describeFault(restart)).toContain(text);
});

test.each([
  [0, 0, 'no operation on the affected nodes failed'],
  [0, 1, '1 operation on the affected nodes was delayed'],
  [1, 0, '1 operation on the affected nodes did not succeed'],
  [3, 2, '3 operations on the affected nodes did not succeed, 2 were delayed'],
])('a fault with %d failed and %d delayed operations says: %s', (fail, delayed, text) => {
  const victimOperations = { ok: 10, fail, info: 0, servedElsewhere: 0, delayed };
  expect(describeFault(fault({ victimOperations }))).toContain(`: ${text}`);
});
