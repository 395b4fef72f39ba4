import { expect, test } from 'vitest';
import type { AdminRequest, DiskLook } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { describeFault } from './faults.ts';

type Injected = Extract<FaultRecord, { outcome: 'injected' }>;

function fault(change: Partial<Injected>): FaultRecord {
  return {
    fault: 2,
    kind: 'membership',
    shape: 'replace',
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

const request = (change: Partial<AdminRequest>): AdminRequest => ({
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
  expect(describeFault(fault({ members, requests: [request({})] }))).toBe(
    'fault 3  membership:replace  on n2, n6  2.000 s to 3.000 s: 3 of its operations did not ' +
      'succeed, n1, n3, n6 voted after 120 ms',
  );
});

test("a rejected membership change is described with the store's error", () => {
  const outcome = { type: 'refused', error: '409 "another change is under way"' } as const;
  expect(describeFault(fault({ members, requests: [request({ outcome })] }))).toContain(
    'asked for n1, n3, n6 to vote: refused (409 "another change is under way")',
  );
});

test('a leadership transfer is described with each new leader, its term and the delay', () => {
  const round = [
    request({ asked: 'n2', led: { term: 4, termBefore: 3 } }),
    request({ asked: 'n3', led: { term: 5, termBefore: 4 }, endedNs: 1.88 * SECOND + MILLISECOND }),
  ];
  const told = describeFault(
    fault({
      kind: 'transfer',
      shape: 'round',
      victims: ['n2', 'n3'],
      required: ['led-by-target'],
      requests: round,
    }),
  );
  expect(told).toContain('n2 led term 4 after 120 ms, n3 led term 5 after 1.00 ms');
});

test('clock, CPU, memory and restart faults are described with the observations on their victims', () => {
  const told = (kind: string, change: Partial<Injected>): string =>
    describeFault(fault({ kind, victims: ['n2'], ...change })).replace(/^.*succeed, /, '');
  const look = { node: nodeId('n2'), moment: 'in-force' } as const;
  const before = { ...look, moment: 'before' } as const;
  const shortage = {
    type: 'shortage',
    throttledNs: 0,
    memoryLeftBytes: null,
    isKilled: false,
  } as const;
  const clock = (aheadNs: number) => [
    { type: 'clock', ...before, aheadNs: 0 } as const,
    { type: 'clock', ...look, aheadNs } as const,
  ];
  const required = ['clock-jumped'];
  expect(told('clock', { required, seen: clock(20 * SECOND) })).toBe(
    'the clock of n2 was 20.0 s ahead',
  );
  expect(told('clock', { required, seen: clock(-20 * SECOND) })).toBe(
    'the clock of n2 was 20.0 s behind',
  );
  // Throttling from an earlier fault is not counted.
  const throttled = [
    { ...shortage, ...before, throttledNs: 3 * SECOND },
    { ...shortage, ...look, throttledNs: 4 * SECOND },
  ];
  expect(told('cpu', { required: ['cpu-throttled'], seen: throttled })).toBe(
    'n2 stood still for 1.00 s',
  );
  const killed = { ...shortage, ...look, isKilled: true };
  expect(told('memory', { required: ['memory-short'], seen: [killed] })).toBe(
    'n2 was killed for memory',
  );
  const unnoticed = [
    { ...killed, isKilled: false },
    { ...killed, moment: 'healed' as const },
  ];
  expect(told('memory', { required: ['memory-short'], seen: unnoticed })).toBe(
    'n2 was killed for memory',
  );
  const short = { ...shortage, ...look, memoryLeftBytes: 100_000 };
  expect(told('memory', { required: ['memory-short'], seen: [short] })).toBe(
    'n2 had 97 KiB of memory left',
  );
  const restart = { type: 'restart', node: look.node, pidBefore: 1, pidAfter: 2 } as const;
  const times = { endedByItself: true, endedNs: SECOND, servesNs: 2 * SECOND };
  const restarted = { required: ['restarted-in-turn'], seen: [{ ...restart, ...times }] };
  expect(told('rolling', restarted)).toBe('n2 served again after 1.00 s');
});

test('a disk fault is described by its effect, with nodes of the same effect grouped', () => {
  const [n1, n2] = [nodeId('n1'), nodeId('n2')];
  const write = { type: 'write', isHealed: false, error: null, tookNs: SECOND } as const;
  const damage = { type: 'damage', wanted: 'bit-flip', done: 'bit-flip' } as const;
  const lost = { type: 'power-failure', hasSynced: true, hasUnsynced: false } as const;
  const owed = { write: 'disk-refused', 'power-failure': 'unsynced-lost', damage: 'damage-met' };
  const told = (...disks: readonly [DiskLook, ...DiskLook[]]): string =>
    describeFault(fault({ kind: 'disk', required: [owed[disks[0].type]], disks })).replace(
      /^.*succeed, /,
      '',
    );
  const full = { ...write, error: 'ENOSPC' };
  expect(
    told({ ...full, node: n1 }, { ...full, node: n2 }, { ...write, node: n1, isHealed: true }),
  ).toBe('n1, n2 could not write (ENOSPC)');
  expect(told({ ...write, node: n1 })).toBe('n1 needed 1.00 s for a few small writes');
  expect(told({ ...lost, node: n1 }, { ...lost, node: n2 })).toBe(
    'n1, n2 lost what was not synced',
  );
  expect(
    told(
      { ...damage, node: n1, file: 'wal-1.log@70', answer: 'refused' },
      { ...damage, node: n2, file: 'snapshot-5@9', answer: 'served' },
    ),
  ).toBe('n1 refused a damaged wal-1.log@70, n2 coped with a damaged snapshot-5@9');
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
  expect(describeFault(fault(cut))).toContain('4 links cut, 0 bytes through');
  expect(describeFault(fault({ ...cut, injectionNs: 62 * MILLISECOND }))).toContain(
    '4 links cut within 62.0 ms, 0 bytes through',
  );
});
