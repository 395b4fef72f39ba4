import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { nemeses } from '../../../nemesis/index.ts';
import { nodeId } from '../../contracts/names.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { loadScheduleAsFaultPlan, type ScheduleLoadOptions } from './schedule.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'gong-schedule-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'].map(nodeId);

function write(name: string, content: unknown): string {
  const path = join(directory, name);
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  return path;
}

function read(path: string, change: Partial<ScheduleLoadOptions> = {}): readonly PlannedFault[] {
  return loadScheduleAsFaultPlan({
    path,
    nemeses,
    capabilities: new Set([...nemeses.values()].map(({ requires }) => requires)),
    nodes,
    seed: '7',
    durationNs: 30 * SECOND,
    ...change,
  });
}

const writeSchedule = (...faults: readonly unknown[]): string =>
  write('hand.json', { schema: 1, faults });
const kill = { kind: 'kill', shape: 'one', at: '5s', duration: '2500ms' };

describe('a hand-written schedule', () => {
  test('may reach the end of a load that ends with a fault, but not begin after it', () => {
    const readLength = (at: string, duration: string, endsWithFault = true) =>
      read(writeSchedule({ ...kill, at, duration }), { endsWithFault })[0]?.durationNs;
    expect([readLength('5s', '24s'), readLength('5s', '25s'), readLength('5s', '1h')]).toEqual([
      24e9, 25e9, 25e9,
    ]);
    expect(() => readLength('30s', '1s')).toThrow('too short');
    expect(() => readLength('5s', '25s', false)).toThrow('too short');
  });

  test('may give a fault a goal, a lane and a delay', () => {
    const goal = { untilFailover: true, untilWrites: 9, onlyReads: true };
    const slow = { ...kill, kind: 'slow', at: '9s', delay: '30ms' };
    expect(read(writeSchedule({ ...kill, ...goal, lane: 3 }, slow))).toMatchObject([
      { ...goal, lane: 3 },
      { delayNs: 30e6, lane: 5 },
    ]);
    expect(read(writeSchedule(kill))[0]).not.toHaveProperty('untilFailover');
    for (const field of [{ delay: '1s' }, { untilWrites: 0 }, { lane: -1 }, { onlyReads: 'yes' }])
      expect(() => read(writeSchedule({ ...kill, ...field }))).toThrow(UserError);
  });

  test('may give noise a strength within its limits, also on a directed link', () => {
    const noise = { ...kill, kind: 'noise', shape: 'link=n1->n2', probability: 0.01, delay: '3s' };
    expect(read(writeSchedule(noise))).toMatchObject([{ probability: 0.01, delayNs: 3e9 }]);
    for (const [field, why] of [
      [{ probability: 5 }, '"probability" must be a number from 0.0001 to 0.5'],
      [{ probability: 0 }, '"probability" must be a number from 0.0001 to 0.5'],
      [{ probability: '5%' }, 'expected a number, such as 0.05'],
      [{ delay: '1ms' }, '"delayNs" must be an integer'],
      [{ kind: 'slow' }, 'slow has no probability'],
    ] as const) {
      expect(() => read(writeSchedule({ ...noise, ...field }))).toThrow(
        expect.objectContaining({ code: 'GONG-E122', why: expect.stringContaining(why) }),
      );
    }
  });

  test('may name the storage site of a fault that strikes at one', () => {
    const place = { site: 'rename dump.tmp after write', moment: 'after' };
    const crash = { ...kill, kind: 'crash-point' };
    expect(read(writeSchedule({ ...crash, ...place }))).toMatchObject([{ point: place }]);
    const recorded = { ...crash, nodes: ['n1'], value: { site: 7 } };
    const invalid = [
      { ...kill, ...place },
      { ...crash, moment: 'after' },
      { ...crash, ...place, moment: 'in' },
      recorded,
    ];
    for (const fault of invalid) expect(() => read(writeSchedule(fault))).toThrow(UserError);
  });

  test('may name the nodes of a fault or leave the choice to its shape', () => {
    const plan = read(
      writeSchedule({ ...kill, at: 10_000_000_000 }, { ...kill, nodes: ['n2'], seed: 'mine' }),
    );
    expect(plan).toEqual([
      {
        kind: 'kill',
        shape: 'one',
        atNs: 5 * SECOND,
        durationNs: 2.5 * SECOND,
        seed: 'mine',
        resolved: { victims: ['n2'], leader: undefined, value: { nodes: ['n2'] } },
      },
      {
        kind: 'kill',
        shape: 'one',
        atNs: 10 * SECOND,
        durationNs: 2.5 * SECOND,
        seed: '7/schedule/1',
      },
    ]);
  });

  test.each([kill, null])('is invalid if it mixes a simulator fault with %j', (other) => {
    const what = { type: 'nemesis', kind: 'kill', shape: 'one' };
    const path = writeSchedule({ atNs: SECOND, durationNs: SECOND, what }, other);
    expect(() => read(path)).toThrow(
      expect.objectContaining({
        code: 'GONG-E122',
        message: `invalid fault schedule: ${path}, faults[1]`,
      }),
    );
  });

  test('defines the sides of a partition by a list of nodes or by an explicit value', () => {
    const cut = { ...kill, kind: 'partition', shape: 'halves', nodes: ['n4', 'n5'] };
    const groups = [
      ['n4', 'n5'],
      ['n1', 'n2', 'n3'],
    ];
    expect(read(writeSchedule(cut))[0]?.resolved?.value).toEqual({ groups });
    const value = { groups: [['n4'], ['n5'], ['n1', 'n2', 'n3']] };
    expect(read(writeSchedule({ ...cut, value }))[0]?.resolved?.value).toEqual(value);
  });

  test('needs a value only for faults that a list of nodes does not fully define', () => {
    const shapes = [...nemeses.values()].flatMap((nemesis) =>
      nemesis.shapes.map(({ shape }) => ({ nemesis, shape, name: `${nemesis.kind}:${shape}` })),
    );
    const outcome = ({ nemesis, shape }: (typeof shapes)[number]): string => {
      try {
        const path = writeSchedule({ ...kill, kind: nemesis.kind, shape, nodes: ['n1', 'n3'] });
        const { resolved } = defined(read(path)[0], 'there is one fault');
        const links = resolved === undefined ? [] : nemesis.links?.(resolved);
        return `hits ${resolved?.victims.join()}${links?.length === 0 ? ' and no link' : ''}`;
      } catch (error) {
        return error instanceof UserError ? error.code : String(error);
      }
    };
    const outcomes = Map.groupBy(shapes, outcome);
    expect([...outcomes.keys()].toSorted()).toEqual(['GONG-E122', 'hits n1,n3']);
    const needingValue = outcomes.get('GONG-E122')?.map(({ name }) => name);
    const partial = ['ring', 'bridge', 'one-way'].map((shape) => `partition:${shape}`);
    const changes = ['add', 'remove', 'remove-leader', 'replace', 'several'];
    expect(needingValue).toEqual([...partial, ...changes.map((shape) => `membership:${shape}`)]);
  });

  test('must list the new members of a membership fault, and may name only existing spare nodes', () => {
    const value = { changes: [['n1', 'n2', 'n3', 'n6']] };
    const add = { ...kill, kind: 'membership', shape: 'add', nodes: ['n6'], value };
    const catchScheduleError = (
      change: object,
      given: Partial<ScheduleLoadOptions> = {},
    ): string => {
      try {
        return String(read(writeSchedule({ ...add, ...change }), given)[0]?.resolved?.victims);
      } catch (error) {
        return error instanceof UserError ? `${error.code} ${error.why}` : String(error);
      }
    };
    const more = { nodes: [...nodes, nodeId('n6')], spares: 1 };
    expect(catchScheduleError({}, more)).toBe('n6');
    expect(catchScheduleError({})).toContain('GONG-E125');
    expect(catchScheduleError({ nodes: ['n2'] })).toContain('GONG-E125');
    expect(catchScheduleError({ value: { changes: [] } }, more)).toContain('"changes"');
    expect(catchScheduleError({ value: undefined, nodes: undefined }, more)).toBe('undefined');
    expect(catchScheduleError({ value: undefined, nodes: undefined })).toContain(
      'GONG-E124 this fault needs at least 1 spare node',
    );
  });
});

const record = {
  fault: 0,
  outcome: 'injected',
  kind: 'partition',
  shape: 'leader',
  victims: ['n3'],
  leader: 'n3',
  value: { groups: [['n3'], ['n1', 'n2', 'n4', 'n5']] },
  atNs: 1_612_345_678,
  durationNs: 3_000_000_001,
};
const repeated = {
  kind: 'partition',
  shape: 'leader',
  atNs: 1_612_345_678,
  durationNs: 3_000_000_001,
  resolved: { victims: ['n3'], leader: undefined, value: record.value },
};
const planned: PlannedFault = {
  kind: 'kill',
  shape: 'leader',
  atNs: 2 * SECOND,
  durationNs: 2 * SECOND,
  seed: '3/fault/0',
  word: 'kill',
};
const manifest = { schema: 1, plan: [planned], config: { duration: '20s' } };
const event = (fields: object): string =>
  `${JSON.stringify({ time: 9, type: 'fault', ...fields })}\n`;
const skipped = event({ fault: 1, kind: 'kill', shape: 'one', outcome: 'skipped' });

describe('a schedule from a recorded run', () => {
  test.each(['directory', 'cluster.jsonl'])(
    'repeats the injected faults when it is read from the %s',
    (form) => {
      write('manifest.json', manifest);
      const log = write('cluster.jsonl', event({ ...record }) + skipped);
      expect(read(form === 'directory' ? directory : log)).toMatchObject([repeated]);
    },
  );

  test('repeats the planned faults when none was injected or the manifest is named', () => {
    const path = write('manifest.json', manifest);
    expect(read(path)).toEqual([planned]);
    expect(read(directory)).toEqual([planned]);
    write('cluster.jsonl', skipped);
    expect(read(directory)).toEqual([planned]);
  });

  test('can also be read from the output of a dry run or of --json', () => {
    expect(read(write('dry.json', { plan: [planned] }))).toEqual([planned]);
    const other = { ...record, fault: 1, outcome: 'unresolved' };
    const printed = { schema: 2, exit: 0, faults: [record, other] };
    expect(read(write('result.json', printed))).toMatchObject([repeated]);
  });

  test('keeps the nodes and values of a plan that was itself a schedule', () => {
    const path = write('manifest.json', {
      ...manifest,
      plan: read(writeSchedule({ ...kill, nodes: ['n2'] })),
    });
    expect(read(path)[0]?.resolved).toMatchObject({ victims: ['n2'], value: { nodes: ['n2'] } });
  });

  test('fits into the original duration, even if the recorded faults were held longer', () => {
    write('manifest.json', manifest);
    write('cluster.jsonl', event({ ...record, atNs: 19 * SECOND, durationNs: 4 * SECOND }));
    expect(read(directory, { durationNs: 20 * SECOND })).toHaveLength(1);
    expect(() => read(directory, { durationNs: 19 * SECOND })).toThrow(UserError);
  });
});

function catchScheduleError(path: string, change: Partial<ScheduleLoadOptions> = {}): UserError {
  try {
    read(path, change);
  } catch (error) {
    if (error instanceof UserError) return error;
    throw error;
  }
  throw new Error('expected the schedule to be rejected');
}

test.each<[string, unknown, string, RegExp]>([
  [
    'an unknown kind',
    { ...kill, kind: 'flood' },
    'GONG-E123',
    /hand\.json, faults\[0\]\.kind.*flood/,
  ],
  ['an unknown shape', { ...kill, shape: 'two' }, 'GONG-E123', /faults\[0\]\.shape.*"two"/],
  ['no shape', { ...kill, shape: undefined }, 'GONG-E122', /faults\[0\]\.shape/],
  ['no time', { ...kill, at: undefined }, 'GONG-E122', /faults\[0\]\.at/],
  ['a time without its unit', { ...kill, at: '5' }, 'GONG-E122', /faults\[0\]\.at/],
  ['a negative time', { ...kill, at: -1 }, 'GONG-E122', /faults\[0\]\.at/],
  ['a duration of zero', { ...kill, duration: '0s' }, 'GONG-E122', /faults\[0\]\.duration/],
  [
    'a duration below one nanosecond',
    { ...kill, duration: 0.2 },
    'GONG-E122',
    /faults\[0\]\.duration/,
  ],
  [
    'a value and an empty list of nodes',
    { ...kill, nodes: [], value: {} },
    'GONG-E122',
    /faults\[0\]\.nodes/,
  ],
  ['a mistyped field', { ...kill, node: ['n1'] }, 'GONG-E122', /faults\[0\]\.node/],
  ['nodes that are not a list', { ...kill, nodes: 'n1' }, 'GONG-E122', /faults\[0\]\.nodes/],
  ['an empty list of nodes', { ...kill, nodes: [] }, 'GONG-E122', /faults\[0\]\.nodes/],
  ['a value and no nodes', { ...kill, value: {} }, 'GONG-E122', /faults\[0\]\.nodes/],
  ['an unknown node', { ...kill, nodes: ['n6'] }, 'GONG-E125', /faults\[0\]\.nodes.*n6/],
  [
    'an unknown node in its value',
    { ...kill, kind: 'partition', nodes: ['n1'], value: { groups: [['n1'], ['n7']] } },
    'GONG-E125',
    /faults\[0\]\.value.*n7/,
  ],
  [
    'a partition that does not isolate its victim',
    {
      ...kill,
      kind: 'partition',
      shape: 'leader',
      nodes: ['n1'],
      value: { groups: [['n1'], ['n2', 'n3']] },
    },
    'GONG-E122',
    /faults\[0\]\.value/,
  ],
  [
    'a value that does not affect its victim',
    {
      ...kill,
      kind: 'slow',
      nodes: ['n3'],
      value: { groups: [['n1'], ['n2']], delayNs: 9e7, jitterNs: 0 },
    },
    'GONG-E122',
    /faults\[0\]\.value/,
  ],
  [
    'a value that its nemesis rejects',
    { ...kill, kind: 'partition', nodes: ['n1'], value: { sides: 2 } },
    'GONG-E122',
    /faults\[0\]\.value/,
  ],
])(
  'a scheduled fault with %s is rejected, and the error names its location',
  (_, fault, code, what) => {
    expect(catchScheduleError(writeSchedule(fault))).toMatchObject({
      kind: 'usage',
      code,
      message: expect.stringMatching(what),
    });
  },
);

test('a scheduled script fault is rejected unless its value has a string seed', () => {
  const fault = { ...kill, kind: 'exec', shape: './cut.sh', nodes: [] };
  const hooks = { capabilities: new Set(['hooks'] as const) };
  expect(read(writeSchedule({ ...fault, value: { seed: '5' } }), hooks)).toHaveLength(1);
  for (const value of [{ seed: 5 }, {}, 'start']) {
    expect(() => read(writeSchedule({ ...fault, value }), hooks)).toThrow(
      expect.objectContaining({ code: 'GONG-E122', message: expect.stringContaining('.value') }),
    );
  }
});

test('a partition recorded with fewer nodes is rejected because it no longer isolates its victim', () => {
  const value = { groups: [['n1'], ['n2', 'n3']] };
  const fault = { ...kill, kind: 'partition', shape: 'leader', nodes: ['n1'], value };
  expect(catchScheduleError(writeSchedule(fault)).why).toMatch(/^n1 .* reach n2/);
  expect(read(writeSchedule(fault), { nodes: nodes.slice(0, 3) })).toHaveLength(1);
});

test.each<[string, () => string, RegExp]>([
  ['does not exist', () => join(directory, 'none.json'), /ENOENT/],
  ['is not valid JSON', () => write('x.json', '{"schema":1,\n"faults":[}'), /JSON/],
  ['is a list', () => write('x.json', []), /^expected a run directory/],
  [
    'has neither faults nor a plan',
    () => write('x.json', { schema: 1 }),
    /neither "faults" nor "plan"/,
  ],
  ['has no schema number', () => write('x.json', { faults: [kill] }), /"schema" is missing/],
  [
    'has an unknown schema number',
    () => write('x.json', { schema: 2, faults: [kill] }),
    /"schema" is 2/,
  ],
  ['has an empty list of faults', () => writeSchedule(), /"faults" is empty/],
  ['is a log without injected faults', () => write('c.jsonl', skipped + skipped), /was injected/],
  ['is a directory without a run', () => directory, /no manifest/],
])('a schedule file that %s is rejected with the reason', (_, make, why) => {
  const path = make();
  const error = catchScheduleError(path);
  expect(error).toMatchObject({ code: 'GONG-E122', why: expect.stringMatching(why) });
  expect(error.message).toContain(path);
});

test('a damaged line of a cluster log is rejected with its line number', () => {
  const path = write('cluster.jsonl', `${event(record)}{"time":1\n`);
  expect(catchScheduleError(path)).toMatchObject({
    code: 'GONG-E044',
    message: expect.stringMatching(/line 2/),
  });
});

test('overlap, a trigger or exact timing gives every scheduled fault its own lane', () => {
  const lanesOf = (path: string) => read(path).map(({ lane }) => lane);
  expect(lanesOf(writeSchedule({ ...kill, at: '7s' }, kill))).toEqual([0, 1]);
  expect(lanesOf(writeSchedule({ ...kill, at: '7500ms' }, kill))).toEqual([undefined, undefined]);
  expect(lanesOf(write('exact.json', { schema: 1, timing: 'exact', faults: [kill] }))).toEqual([0]);
  expect(read(writeSchedule({ ...kill, on: 'election', wait: '2s' }))).toMatchObject([
    { lane: 0, on: 'election', waitNs: 2 * SECOND },
  ]);
  expect(lanesOf(writeSchedule({ ...kill, after: '1s' }))).toEqual([0]);
  for (const field of [{ round: 1 }, { latest: '9s' }])
    expect(lanesOf(writeSchedule(kill, { ...kill, at: '7500ms', ...field }))).toEqual([0, 1]);
});

test('an unknown trigger or timing is rejected', () => {
  expect(catchScheduleError(writeSchedule({ ...kill, on: 'elect' })).message).toMatch(/\.on$/);
  const path = write('loose.json', { schema: 1, timing: 'loose', faults: [kill] });
  expect(catchScheduleError(path)).toMatchObject({ code: 'GONG-E122' });
});

test('a duration that is too short for the schedule is rejected, and the suggested duration suffices', () => {
  const path = writeSchedule({ ...kill, at: '28s' });
  const error = catchScheduleError(path);
  expect(error).toMatchObject({ code: 'GONG-E126' });
  const seconds = Number(/--duration ([\d.]+)s/.exec(error.fix)?.[1]);
  expect(read(path, { durationNs: seconds * SECOND })).toHaveLength(1);
});

test('a scheduled fault is rejected if the cluster does not support it or has too few nodes', () => {
  const capabilities = new Set(['links'] as const);
  expect(catchScheduleError(writeSchedule(kill), { capabilities })).toMatchObject({
    code: 'GONG-E124',
  });
  const cut = writeSchedule({ ...kill, kind: 'partition' });
  expect(catchScheduleError(cut, { nodes: nodes.slice(0, 2) })).toMatchObject({
    code: 'GONG-E124',
    fix: 'pass --nodes 3',
  });
});
