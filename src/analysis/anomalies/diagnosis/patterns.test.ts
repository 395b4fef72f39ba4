import { expect, test } from 'vitest';
import type { Operation } from '../../../../checker/index.ts';
import type { ClusterEvent } from '../../../results/cluster-log.ts';
import { ClusterTimeline } from './cluster-timeline.ts';
import { type ObservedViolation, PatternMatcher } from './patterns.ts';
import { addTallies, tallyViolations } from './tally.ts';

/** Builds the probes of a node, five per second, from the times at which its status changes. */
function probes(
  node: string,
  ...changes: [seconds: number, role: string | null, term?: number][]
): ClusterEvent[] {
  return Array.from({ length: 100 }, (_, i) => i / 5).flatMap((seconds) => {
    const [, role = null, term = 0] = changes.findLast(([from]) => from <= seconds) ?? [];
    const unknown = { leader: null, commitIndex: null, lastApplied: null, pid: null };
    return role === null
      ? []
      : { time: Math.round(seconds * 1e9), type: 'status', node, role, term, ...unknown };
  });
}

function fault(
  kind: string,
  victims: string[],
  from: number,
  to: number,
  more: object = {},
): ClusterEvent {
  const processes = victims.map((node) => ({
    node,
    pidBefore: 1,
    pidAfter: kind === 'kill' ? 2 : 1,
  }));
  const times = { time: 20e9, startedNs: from * 1e9, healedNs: to * 1e9 };
  return {
    type: 'fault',
    effects: [],
    outcome: 'injected',
    fault: 0,
    kind,
    shape: 'one',
    victims,
    processes,
    ...times,
    ...more,
  } as unknown as ClusterEvent;
}

function operation(f: string, node: string, seconds: number): Operation {
  const id = Math.round(seconds * 1000);
  const times = { invoke: id, return: id + 1, invokeTime: id * 1e6, returnTime: (id + 10) * 1e6 };
  return {
    id,
    process: 0,
    f,
    key: 'k',
    input: 1,
    output: 1,
    outcome: 'ok',
    applied: true,
    node,
    servedBy: undefined,
    ...times,
  };
}

function diagnose(
  events: ClusterEvent[][],
  violation: Partial<ObservedViolation>,
  hasWeakReads = false,
  isForwarding = false,
): string {
  const cluster = new ClusterTimeline(
    events.flat().toSorted((a, b) => a.time - b.time),
    isForwarding,
  );
  const defaults = {
    kind: 'stale-read',
    missed: operation('write', 'n1', 4.05),
    observer: operation('read', 'n2', 9.05),
  } as const;
  return new PatternMatcher(cluster, hasWeakReads, undefined).match({ ...defaults, ...violation })
    .name;
}

const LEADER = probes('n1', [0, 'leader', 1]);
const THIRD = probes('n3', [0, 'follower', 1]);
const STEADY = [LEADER, probes('n2', [0, 'follower', 1]), THIRD];
const FAILOVER = [
  probes('n1', [0, 'leader', 1], [5, null]),
  probes('n2', [0, 'follower', 1], [6, 'leader', 2]),
  THIRD,
];

test('the role of the server names a stale read', () => {
  expect(diagnose(STEADY, {})).toBe('follower-read');
  expect(diagnose(STEADY, { observer: operation('read', 'n1', 9.05) })).toBe('leader-read');
  expect(diagnose([LEADER, probes('n2', [0, 'follower', 1], [8, 'pre-candidate', 1])], {})).toBe(
    'candidate-read',
  );
  expect(diagnose(FAILOVER, {})).toBe('new-leader-read');
});

test('a follower that only forwards reads is never blamed', () => {
  expect(diagnose(STEADY, {}, true, true)).toBe('leader-read');
  expect(diagnose(STEADY, { kind: 'stale-or-lost' }, true, true)).toBe('undiagnosed');
  expect(diagnose([...STEADY, [fault('kill', ['n2'], 3, 8)]], {}, true, true)).toBe('leader-read');
  const deposed = [...STEADY.slice(0, 2), probes('n3', [0, 'follower', 1], [3, 'leader', 2])];
  const missed = operation('write', 'n3', 4.05);
  expect(diagnose(deposed, { missed }, true, true)).toBe('deposed-leader-read');
  const observer = { ...operation('read', 'n3', 9.05), servedBy: 'n2' };
  expect(diagnose(STEADY, { observer }, true, true)).toBe('follower-read');
});

test('a node has not caught up only if it restarted or joined after the missed write began', () => {
  expect(diagnose([...STEADY, [fault('kill', ['n2'], 3, 8)]], {})).toBe('restarted-node-read');
  expect(diagnose([...STEADY, [fault('kill', ['n2'], 1, 2)]], {})).toBe('follower-read');
  expect(diagnose([...STEADY, [fault('kill', ['n3'], 3, 8)]], {})).toBe('follower-read');
  const members = { joined: [{ node: 'n2' }] };
  expect(diagnose([...STEADY, [fault('member', [], 7, 12, { members })]], {})).toBe(
    'new-node-read',
  );
});

test('a leader is deposed only by a node that was elected before the read', () => {
  const cluster = (electedAt: number) => [
    LEADER,
    probes('n2', [0, 'follower', 1], [electedAt, 'leader', 2]),
  ];
  const violation = {
    missed: operation('write', 'n2', 8.05),
    observer: operation('read', 'n1', 9.05),
  };
  expect(diagnose(cluster(8), violation)).toBe('deposed-leader-read');
  expect(diagnose(cluster(9.4), violation)).toBe('leader-read');
});

test('nodes that all lead from the start, or report no roles, fit no pattern', () => {
  expect(
    diagnose([probes('n1', [0, 'leader']), probes('n2', [0.2, 'leader'])], {
      observer: operation('read', 'n1', 9.05),
      missed: operation('write', 'n2', 4.05),
    }),
  ).toBe('undiagnosed');
  expect(diagnose([], {})).toBe('undiagnosed');
});

test('a write that no operation observed is not blamed on a follower that should be current', () => {
  expect(diagnose(STEADY, { kind: 'stale-or-lost' })).toBe('undiagnosed');
  expect(diagnose(STEADY, { kind: 'stale-or-lost' }, true)).toBe('follower-read');
});

test('a lost write is attributed to a failover only if it disappeared at that time', () => {
  const cluster = [...FAILOVER, [fault('partition', ['n1'], 5, 15)]];
  const old = { kind: 'lost-write', missed: operation('write', 'n1', 1.05) } as const;
  expect(diagnose(cluster, { kind: 'lost-write' })).toBe('lost-in-failover');
  expect(diagnose(cluster, old)).toBe('undiagnosed');
  const seenBy = operation('read', 'n1', 2.05);
  expect(diagnose(cluster, { ...old, seenBy })).toBe('lost-in-failover');
  expect(diagnose(cluster, { ...old, seenBy, firstMiss: operation('read', 'n1', 3.05) })).toBe(
    'undiagnosed',
  );
});

test('a leader that is elected again after a restart is not a deposed leader', () => {
  const first = probes('n1', [0, 'leader'], [2, null], [8, 'leader']);
  const second = probes('n2', [0, 'follower'], [3, 'leader'], [7, null]);
  const violation = {
    missed: operation('write', 'n1', 8.5),
    observer: operation('read', 'n1', 9.05),
  };
  expect(diagnose([first, second, [fault('kill', ['n1'], 2, 7.5)]], violation)).toBe('leader-read');
});

test('a leader that serves a stale read just before its failure is not yet deposed', () => {
  expect(
    diagnose(FAILOVER.with(1, probes('n2', [0, 'follower', 1], [4.5, null], [5.2, 'leader', 2])), {
      observer: operation('read', 'n1', 4.85),
    }),
  ).toBe('leader-read');
});

test('a failover or a restart explains nothing after the node has returned the write, or much later', () => {
  const late = { observer: operation('read', 'n2', 19.05) };
  const seenBy = operation('read', 'n2', 8.05);
  const cluster = [...FAILOVER, [fault('partition', ['n1'], 5, 7)]];
  for (const kind of ['stale-read', 'stale-or-lost', 'lost-write'] as const)
    expect(diagnose(cluster, { ...late, kind, seenBy })).toBe('undiagnosed');
  expect(diagnose([...STEADY, [fault('kill', ['n2'], 3, 5)]], late)).toBe('follower-read');
});

test('the value of a write that may have been repeated is not blamed on the reader', () => {
  const source = { ...operation('write', 'n1', 3), return: 5000 };
  expect(diagnose(STEADY, { source })).toBe('undiagnosed');
  expect(diagnose(STEADY, { source: operation('write', 'n1', 3) })).toBe('follower-read');
});

test('replicas have diverged if one lastingly misses a write that another returns later', () => {
  const cluster = [
    probes('n1', [0, 'leader', 1], [5, 'follower', 2], [12, 'leader', 3]),
    probes('n2', [0, 'follower', 1], [6, 'leader', 2], [11, 'follower', 3]),
  ];
  const later = (node: string, seconds: number) => ({
    kind: 'lost-write' as const,
    observers: [operation('read', node, seconds)],
  });
  expect(diagnose(cluster, later('n1', 13.05))).toBe('replicas-diverged');
  // Permitted stale reads, an earlier observation, and a replica that catches up prove nothing.
  expect(diagnose(cluster, later('n1', 13.05), true)).not.toBe('replicas-diverged');
  expect(diagnose(cluster, later('n1', 4.55))).not.toBe('replicas-diverged');
  expect(diagnose(cluster, later('n2', 10.05))).not.toBe('replicas-diverged');
  expect(diagnose(STEADY, { ...later('n1', 13.05), kind: 'stale-read' })).toBe('follower-read');
});

test('the usual cause of a write lost in a restart depends on the age of the write', () => {
  const restart = fault('kill', ['n1', 'n2', 'n3'], 7, 8, { voters: ['n1', 'n2', 'n3'] });
  const cluster = new ClusterTimeline(
    [...STEADY.flat(), restart].toSorted((a, b) => a.time - b.time),
  );
  const match = (writtenAt: number) =>
    new PatternMatcher(cluster, false, undefined).match({
      kind: 'lost-write',
      missed: operation('write', 'n1', writtenAt),
      seenBy: operation('read', 'n1', 6.9),
      observer: operation('read', 'n1', 9.05),
    });
  expect(match(6.8)).toEqual({ name: 'lost-in-restart', facts: expect.any(Function) });
  expect(match(1)).toMatchObject({ typicalCause: expect.stringContaining('snapshot') });
  expect(match(1).facts().at(-1)).toContain('acknowledged 5.99 s before');
});

test('of the writes that restarts have lost, the example is one that only one restart can have lost', () => {
  const nodes = ['n1', 'n2', 'n3'];
  const restarts = [3, 5, 7].map((from, i) =>
    fault('kill', nodes, from, from + 1, { voters: nodes, fault: i }),
  );
  const cluster = new ClusterTimeline([...STEADY.flat(), ...restarts]);
  const matcher = new PatternMatcher(cluster, false, undefined);
  const context = { matcher, key: 'k', describe: () => '', explain: () => '' };
  const tallies = [1, 4.5, 6.5, 6.7].flatMap((writtenAt) => {
    const missed = operation('write', 'n1', writtenAt);
    const seenBy = operation('read', 'n1', writtenAt + 0.1);
    const observer = operation('read', 'n1', 9.05);
    return tallyViolations({ kind: 'lost-write', missed, seenBy, observer }, 1, context);
  });
  expect(addTallies([], tallies).map((one) => one.example())).toMatchObject([
    { faults: [2], summary: expect.stringContaining('fault 3') },
  ]);
});

test('the diagnosis of a single node blames no replicas', () => {
  const match = (events: ClusterEvent[]) =>
    new PatternMatcher(new ClusterTimeline(events), false, undefined).match({
      kind: 'stale-or-lost',
      missed: operation('append', 'n1', 4),
      overtakenBy: operation('append', 'n1', 5),
      observer: operation('read', 'n1', 9),
    });
  expect(match(LEADER)).toMatchObject({
    name: 'skipped-write',
    typicalCause: expect.stringMatching(/^the node lost/),
  });
  expect(match(STEADY.flat()).typicalCause).toBeUndefined();
});
