import { describe, expect, test } from 'vitest';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { nodeId } from '../../contracts/names.ts';
import type { NodeFinalReadSummary } from '../interpreter/final-reads.ts';
import { checkCountedRun, type CountedRun } from '../testing/gate-input.ts';

const listFailures = (run: CountedRun) => checkCountedRun(run).failures;

type Injected = Extract<FaultRecord, { outcome: 'injected' }>;

/** A fault that left every kind of evidence. */
const completeFault: Injected = {
  fault: 1,
  kind: 'kill',
  shape: 'leader',
  effects: [],
  outcome: 'injected',
  victims: ['n1'],
  leader: 'n1',
  value: { nodes: ['n1'] },
  atNs: 1e9,
  durationNs: 3e9,
  startedNs: 1e9,
  healedNs: 4e9,
  required: ['election', 'new-process', 'cut-off-side'],
  election: { node: 'n2', term: 3, termBefore: 2, atNs: 2e9 },
  processes: [{ node: 'n1', pidBefore: 10, pidAfter: 20 }],
  victimOperations: { ok: 0, fail: 3, info: 1, servedElsewhere: 0 },
};

function failures(fault: FaultRecord, change: CountedRun = {}) {
  return listFailures({
    functions: ['read'],
    okCount: () => 100,
    faults: [fault],
    ...change,
  });
}

test('a run with all evidence and enough operations passes every gate', () => {
  expect(failures(completeFault)).toEqual([]);
});

/** A partition that clients noticed. */
const cut: Injected = {
  ...completeFault,
  kind: 'partition',
  shape: 'one',
  effects: [],
  required: ['cut-off-side'],
  links: {
    links: 8,
    forwardedBytes: 0,
    leaked: [],
    heldFromVictimsBytes: 100,
    heldToVictimsBytes: 100,
  },
};
const untouched = { ok: 12, fail: 0, info: 0, servedElsewhere: 0 };

test('a failed, timed-out or delayed operation is evidence of a partition', () => {
  for (const change of [{ fail: 1 }, { info: 1 }, { ok: 1, servedElsewhere: 1, delayed: 1 }]) {
    const victimOperations = { ...untouched, ...change };
    expect(failures({ ...cut, victimOperations })).toEqual([]);
  }
});

describe('an overlapping cut whose sides both acknowledged writes', () => {
  const bypassed = { ...cut, otherWrites: 9, victimOperations: { ...untouched, written: 9 } };
  const later = { ...cut, startedNs: 10e9, healedNs: 10.2e9 };
  const waited = { ...later, victimOperations: { ...untouched, delayed: 1 } };
  const kill: Injected = {
    ...completeFault,
    required: [],
    effects: ['may-restart-node'],
    healedNs: 9e9,
  };

  test.each<[string, string, Injected[]]>([
    ['fails', 'held traffic', [{ ...later, required: ['links-cut'] }]],
    ['fails', 'a wait in a short cut', [waited]],
    ['fails', 'failures after a kill', [kill, later]],
    ['passes', 'failures in another cut', [later]],
    ['passes', 'a wait in a long cut', [{ ...waited, healedNs: 12e9 }]],
  ])('%s beside %s', (result, _, others) => {
    const faults = [bypassed, ...others].map((one, fault) => ({ ...one, fault }));
    const promises = faults.map(({ kind }) => ({
      spec: kind,
      hitsLeader: false,
      mayOverlap: true,
    }));
    const gates = failures(bypassed, { faults, promises }).map(({ gate }) => gate);
    expect(gates).toEqual(result === 'fails' ? ['fault-1-cut-off-side'] : []);
  });
});

test.each<[string, Partial<Injected>, RegExp]>([
  [
    'all operations succeeded, even if through the leader',
    { victimOperations: { ...untouched, servedElsewhere: 12 } },
    /all 12 /,
  ],
  [
    'the other side responded during the partition',
    { victimOperations: { ...untouched, servedElsewhere: 3, leaked: 2, fail: 7 } },
    /leaked: .*\b2\b/,
  ],
  [
    'a byte crossed a cut link',
    {
      links: { ...cut.links, forwardedBytes: 40, leaked: ['n2->n1'] } as Injected['links'] & object,
    },
    /leaked: 40 bytes .*n2->n1/,
  ],
  [
    'it was long but blocked no data on the way to the victims',
    { links: { ...cut.links, heldToVictimsBytes: 0 } as Injected['links'] & object },
    /100 bytes from .* 0 to/,
  ],
])('a partition fails its gate if %s', (_, change, explanation) => {
  const failed = failures({ ...cut, ...change }, { electionTimeoutNsMax: 1.5e9 });
  expect(failed).toMatchObject([
    { gate: 'fault-2-cut-off-side', sentence: expect.stringMatching(explanation) },
  ]);
});

test('a partition shorter than two election timeouts need not block data in both directions', () => {
  const links = { ...cut.links, heldFromVictimsBytes: 0 } as Injected['links'] & object;
  expect(failures({ ...cut, links }, { electionTimeoutNsMax: 1.6e9 })).toEqual([]);
});

test.each(['cut-off-side', 'links-cut'] as const)(
  'a partition that blocked no data fails the gate %s, however short it was',
  (evidence) => {
    const short = { healedNs: completeFault.startedNs + 5e8, required: [evidence] };
    const nothing = { heldFromVictimsBytes: 0, heldToVictimsBytes: 0, heldBytes: 0 };
    const links = { links: 8, forwardedBytes: 0, leaked: [], ...nothing };
    for (const electionTimeoutNsMax of [2e9, undefined]) {
      expect(failures({ ...cut, ...short, links }, { electionTimeoutNsMax })).toMatchObject([
        { gate: `fault-2-${evidence}`, sentence: expect.stringContaining('held nothing') },
      ]);
      expect(
        failures({ ...cut, ...short, links: { ...links, heldBytes: 9, heldToVictimsBytes: 9 } }),
      ).toEqual([]);
    }
  },
);

test('delayed operations are evidence of a kill only if the victims served none meanwhile', () => {
  const victimOperations = { ...untouched, servedElsewhere: 12, delayed: 3, answered: 12 };
  const kill: Injected = { ...completeFault, required: ['new-process'], victimOperations };
  expect(failures(kill)).toMatchObject([{ gate: 'fault-2-new-process' }]);
  expect(failures({ ...kill, victimOperations: { ...victimOperations, answered: 0 } })).toEqual([]);
});

test.each<[string, Partial<Injected>, string[], RegExp]>([
  ['no election', { election: null }, ['fault-2-election'], /none/],
  [
    'the same process after the heal',
    { processes: [{ node: 'n1', pidBefore: 10, pidAfter: 10 }] },
    ['fault-2-new-process'],
    /n1 .*\b10\b.*\b10\b/,
  ],
  [
    'no process after the heal',
    { processes: [{ node: 'n1', pidBefore: 10, pidAfter: null }] },
    ['fault-2-new-process'],
    /n1 .*\b10\b.*\b(none|no)\b/,
  ],
  [
    'clients that noticed nothing',
    { victimOperations: untouched },
    ['fault-2-new-process', 'fault-2-cut-off-side'],
    /all 12 .* n1/,
  ],
  [
    'no operations at its victim',
    { victimOperations: { ...untouched, ok: 0 }, required: ['cut-off-side'] },
    ['fault-2-both-sides'],
    /none was sent to n1.*--concurrency/,
  ],
  [
    'no operations on the other side of a partition',
    { otherOperations: 0 },
    ['fault-2-both-sides'],
    /none was sent to the other nodes.*--concurrency/,
  ],
])('a fault with %s fails its gate', (_, change, gates, explanation) => {
  const failed = failures({ ...completeFault, ...change });
  expect(failed.map(({ gate }) => gate)).toEqual(gates);
  expect(failed[0]?.sentence).toMatch(explanation);
  expect(failed[0]?.sentence).toContain('fault 2 (kill:leader)');
});

/** Faults of the other kinds, each with the evidence that it must show. */
const links = {
  links: 8,
  forwardedBytes: 10,
  leaked: ['n1->n2'],
  heldFromVictimsBytes: 0,
  heldToVictimsBytes: 0,
  heldBytes: 0,
  delayedBytes: 0,
  resets: 0,
  connections: 0,
};
const call = (word: string, code: number | undefined) => {
  return { words: [word], code, output: '', startedNs: 0, endedNs: 0 };
};
const shown: Readonly<Record<string, Injected>> = {
  'links-cut': {
    ...completeFault,
    required: ['links-cut'],
    links: { ...links, forwardedBytes: 0, leaked: [], heldBytes: 7 },
  },
  stopped: {
    ...completeFault,
    required: ['stopped'],
    victimOperations: { ...untouched, ok: 2, delayed: 2 },
  },
  slowed: {
    ...completeFault,
    required: ['slowed'],
    links: { ...links, delayedBytes: 9 },
    victimOperations: { ...untouched, slowed: 1 },
  },
  'connections-reset': {
    ...completeFault,
    required: ['connections-reset'],
    links: { ...links, resets: 3, connections: 2 },
  },
  'hook-output': {
    ...completeFault,
    required: ['hook-output'],
    hook: [call('start', 0), call('heal', 0)],
  },
};

test.each(Object.entries(shown))('a fault with the evidence %s passes its gate', (_, fault) => {
  expect(failures(fault, { electionTimeoutNsMax: 1e9 })).toEqual([]);
});

test.each<[string, string, Partial<Injected>, RegExp]>([
  ['links-cut', 'a byte crossed a cut link', { links }, /leaked: 10 bytes .*n1->n2/],
  [
    'links-cut',
    'no data waited to cross',
    { links: { ...links, forwardedBytes: 0, leaked: [] } },
    /held nothing/,
  ],
  [
    'stopped',
    'an operation succeeded before the heal',
    { victimOperations: { ...untouched, info: 3, answered: 1 } },
    /but .*\b1\b.*pid/,
  ],
  ['stopped', 'no operation had to wait', { victimOperations: untouched }, /all 12 /],
  ['slowed', 'no byte was delayed', { links }, /to be delayed/],
  ['slowed', 'no operation was slowed', { victimOperations: untouched }, /all 12 /],
  ['slowed', 'no operation was sent', { victimOperations: { ...untouched, ok: 0 } }, /none/],
  [
    'slowed',
    'the victims refused some operations and served the others at once',
    { victimOperations: { ...untouched, fail: 3 } },
    /all 15 /,
  ],
  [
    'slowed',
    'the victims refused every operation and no byte was delayed',
    { links, victimOperations: { ...untouched, ok: 0, fail: 3 } },
    /to be delayed/,
  ],
  ['connections-reset', 'there was no connection to reset', { links }, /to be reset/],
  [
    'connections-reset',
    'no connection was opened again',
    { links: { ...links, resets: 3 } },
    /after 3 had been reset/,
  ],
  ['hook-output', 'the script was never called', { hook: [] }, /with 0 for start and for heal/],
  [
    'hook-output',
    'the heal call failed',
    { hook: [call('start', 0), call('heal', 3)] },
    /with 0 for heal/,
  ],
  [
    'hook-output',
    'the start call was killed',
    { hook: [call('start', undefined), call('heal', 0)] },
    /with 0 for start, but/,
  ],
])('the gate %s fails when %s', (evidence, _, change, explanation) => {
  const fault = { ...shown[evidence], ...change } as Injected;
  expect(failures(fault, { electionTimeoutNsMax: 1e9 })).toMatchObject([
    { gate: `fault-2-${evidence}`, sentence: expect.stringMatching(explanation) },
  ]);
});

test('delayed traffic proves a slow link to victims that refuse every operation', () => {
  const fault = { ...shown['slowed'], victimOperations: { ...untouched, ok: 0, fail: 3 } };
  expect(failures(fault as Injected)).toEqual([]);
});

test('a bridge partition needs operations at both ends, but none at the node in the middle', () => {
  const bridge = (...contactedNodes: string[]): Injected => ({
    ...completeFault,
    required: ['links-cut'],
    links: { ...links, forwardedBytes: 0, leaked: [], heldBytes: 7 },
    victims: ['n1', 'n2', 'n4', 'n5'],
    value: {
      groups: [
        ['n1', 'n2'],
        ['n4', 'n5'],
      ],
      bridge: 'n3',
    },
    otherOperations: contactedNodes.includes('n3') ? 1 : 0,
    asked: contactedNodes,
  });
  expect(failures(bridge('n2', 'n4'))).toEqual([]);
  expect(failures(bridge('n1', 'n2', 'n3'))).toMatchObject([
    { gate: 'fault-2-both-sides', sentence: expect.stringContaining('none was sent to n4, n5:') },
  ]);
});

test('the only partition of a run fails its gate if no data tried to cross it, even in a schedule', () => {
  const fault: Injected = {
    ...shown['links-cut'],
    links: { ...links, forwardedBytes: 0 },
  } as Injected;
  const promise = { spec: 'partition:ring', hitsLeader: false };
  const gates = (isScheduled: boolean) =>
    failures(fault, {
      electionTimeoutNsMax: 1e9,
      promises: [promise, { ...promise, isScheduled }],
    }).length;
  expect([gates(false), gates(true)]).toEqual([1, 1]);
});

test('a fault may lack evidence that its shape does not require', () => {
  expect(failures({ ...completeFault, required: ['new-process'], election: null })).toEqual([]);
});

test('a fault that was never injected fails its gate', () => {
  const name = { fault: 0, kind: 'kill', shape: 'leader', effects: [] };
  expect(failures({ ...name, outcome: 'skipped' })).toMatchObject([{ gate: 'fault-1-injected' }]);
  expect(failures({ ...name, outcome: 'unresolved', waitedNs: 1e10 })).toMatchObject([
    {
      gate: 'fault-1-injected',
      sentence: expect.stringContaining('no leader or other suitable node was known for 10.0 s'),
    },
  ]);
});

describe('a skipped fault', () => {
  const plannedAs = (spec: string, outcome: 'skipped' | 'injected', hitsLeader = false) => ({
    promise: { spec, hitsLeader },
    record: (fault: number): FaultRecord =>
      outcome === 'injected'
        ? { ...completeFault, fault }
        : { fault, kind: spec, shape: 'one', effects: [], outcome: 'skipped' },
  });
  const gates = (...plan: ReturnType<typeof plannedAs>[]) =>
    listFailures({
      functions: [],
      okCount: () => 0,
      faults: plan.map(({ record }, i) => record(i)),
      promises: plan.map(({ promise }) => promise),
    });

  test('passes if another fault from the same --nemesis entry was injected earlier', () => {
    expect(
      gates(
        plannedAs('kill', 'injected', true),
        plannedAs('partition', 'injected'),
        plannedAs('kill', 'skipped', true),
        plannedAs('partition', 'skipped', true),
      ),
    ).toEqual([]);
  });

  test('fails one gate for each --nemesis entry that had no fault injected', () => {
    expect(
      gates(
        plannedAs('kill', 'injected'),
        plannedAs('partition', 'skipped'),
        plannedAs('kill', 'skipped'),
        plannedAs('partition', 'skipped'),
      ),
    ).toMatchObject([
      { gate: 'fault-2-injected', sentence: expect.stringContaining('--nemesis-interval') },
    ]);
  });

  test('fails its gate when the plan had a leader fault but no leader was hit', () => {
    expect(gates(plannedAs('kill', 'injected'), plannedAs('kill', 'skipped', true))).toMatchObject([
      { gate: 'fault-2-injected' },
    ]);
  });
});

test.each<[string, string[], CountedRun]>([
  ['contending clients', [], { contention: { overlaps: 1, readsOfOthers: 1 } }],
  ['clients that never overlapped', ['overlap'], { contention: { overlaps: 0, readsOfOthers: 1 } }],
  [
    'clients that saw only their own writes',
    ['reads-of-others'],
    { contention: { overlaps: 1, readsOfOthers: 0 } },
  ],
  ['non-unique values', [], { contention: { overlaps: 1 } }],
  ['a single client', [], { contention: undefined }],
  ['a store that applied only one CAS', [], { unappliedCount: () => 99 }],
  ['a store that applied no CAS', ['applied-cas'], { unappliedCount: () => 100 }],
])('a run with %s fails exactly these gates: %j', (_, gates, change) => {
  const input = { functions: ['cas'], okCount: () => 100, faults: [], ...change };
  expect(listFailures(input).map(({ gate }) => gate)).toEqual(gates);
});

test('a node fails the final-reads gate only if it serves none of its final reads', () => {
  const answers = (ok: number, error?: string) => ({ node: nodeId('n3'), reads: 32, ok, error });
  const gates = (...finalAnswers: NodeFinalReadSummary[]) =>
    listFailures({
      functions: [],
      okCount: () => 0,
      faults: [],
      finalAnswers,
    });
  expect(gates(answers(1, 'timeout'), answers(32))).toEqual([]);
  expect(gates({ ...answers(0), reads: 0 })).toEqual([]);
  expect(gates(answers(0, 'timeout'), answers(32))).toMatchObject([
    {
      gate: 'final-reads',
      sentence: expect.stringMatching(/n3 served none \(n3: timeout\).*logs\/n3.log/),
    },
  ]);
});

test('every operation type needs at least five ok operations, and more in a long run', () => {
  const gates = (counts: Record<string, number>, okMin?: number) =>
    listFailures({
      functions: ['read', 'write'],
      okCount: (f) => counts[f] ?? 0,
      faults: [],
      okMin,
    }).map(({ gate }) => gate);
  expect(gates({})).toEqual(['enough-read', 'enough-write']);
  expect(gates({ read: 5, write: 5 })).toEqual([]);
  expect(gates({ read: 5, write: 4 })).toEqual(['enough-write']);
  expect(gates({ read: 100_000, write: 400 })).toEqual(['enough-write']);
  expect(gates({ read: 5, write: 5 }, 6)).toEqual(['enough-read', 'enough-write']);
});

test('a gate that fails for too few operations quotes the last error', () => {
  const gates = listFailures({
    functions: ['read', 'write'],
    okCount: () => 0,
    faults: [],
    lastError: (f) => (f === 'read' ? 'status 302' : undefined),
  });
  const findExplanation = (gate: string) => gates.find((one) => one.gate === gate)?.sentence;
  expect(findExplanation('enough-read')).toContain('saw 0 of 1 attempt (last error: status 302)');
  expect(findExplanation('enough-write')).toContain('saw 0 of 0 attempts:');
});

test("the final-reads gate mentions a node's log only if Gong has one", () => {
  const explanation = (hasNodeLogs: boolean) =>
    listFailures({
      functions: [],
      okCount: () => 0,
      faults: [],
      finalAnswers: [{ node: nodeId('n1'), reads: 3, ok: 0, error: 'refused' }],
      hasNodeLogs,
    })[0]?.sentence;
  expect(explanation(true)).toContain('logs/n1.log and cluster.jsonl');
  expect(explanation(false)).toContain('(n1: refused): check cluster.jsonl');
});

test('only a fault that stops a node excuses a missing response that the workload needs', () => {
  const links = {
    links: 2,
    forwardedBytes: 0,
    leaked: [],
    heldFromVictimsBytes: 1,
    heldToVictimsBytes: 1,
  };
  const isFailed = (fault: Injected, phase: 'steady' | 'fault') =>
    failures(fault, { needsEveryResponse: true, lastError: () => 'timeout', phase }).some(
      ({ gate }) => gate === 'every-read',
    );
  expect(isFailed(completeFault, 'steady')).toBe(true);
  expect(isFailed(completeFault, 'fault')).toBe(false);
  expect(isFailed({ ...cut, links }, 'fault')).toBe(true);
});

test('no gate advises another load while one type of operation always fails', () => {
  const failures = listFailures({
    functions: ['write', 'cas'],
    okCount: (f) => (f === 'write' ? 0 : 20),
    unappliedCount: () => 20,
    contention: { overlaps: 0, readsOfOthers: 0 },
    faults: [],
    lastError: (f) => (f === 'write' ? 'timeout' : undefined),
  });
  expect(failures).toHaveLength(4);
  for (const { sentence } of failures) expect(sentence).not.toMatch(/--duration|--concurrency/);
  expect(failures.at(-1)?.sentence).toContain('why no write succeeded');
});
