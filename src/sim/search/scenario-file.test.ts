import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { readScenarioFile, toVersionedScenarioJson } from './scenario-file.ts';
import { scenarioSchema } from './scenario-schema.ts';
import { drawScenario } from './swarm/swarm.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-scenario-'));
afterAll(() => rmSync(directory, { recursive: true }));

function file(content: string): string {
  const path = join(directory, 'scenario.json');
  writeFileSync(path, content);
  return path;
}

type UntypedScenario = Record<string, unknown> & { faults: Record<string, unknown>[] };

/** Returns the JSON of a three-node scenario with one fault, after applying `change`. */
function editedJson(change: (scenario: UntypedScenario) => void): string {
  const drawn = drawScenario('1', { nodes: 3, simTimeNs: SECOND });
  const what = { type: 'nemesis', kind: 'kill', shape: 'one' };
  const faults = [{ atNs: 0, durationNs: 1, seed: 'a', what }];
  const scenario = structuredClone({
    ...toVersionedScenarioJson(drawn),
    faults,
  }) as unknown as UntypedScenario;
  change(scenario);
  return JSON.stringify(scenario);
}

test('every drawn scenario survives a JSON round trip', () => {
  for (let seed = 0; seed < 300; seed++) {
    const drawn = drawScenario(String(seed));
    const written = JSON.stringify(toVersionedScenarioJson(drawn));
    expect(scenarioSchema.parse(JSON.parse(written))).toEqual(drawn);
  }
});

test('a fault in a scenario file may pin its victims', () => {
  const pinned = { victims: ['n1'], value: { nodes: ['n1'] } };
  const path = file(
    editedJson(({ faults: [fault] }) => Object.assign(fault?.['what'] ?? {}, { pinned })),
  );
  expect(readScenarioFile(path).faults[0]?.what).toMatchObject({ pinned });
});

const what = (change: object) => (scenario: UntypedScenario) => {
  Object.assign(scenario.faults[0]?.['what'] ?? {}, change);
};

const simFault = (fault: object) => (scenario: UntypedScenario) => {
  scenario.faults.push({ atNs: 0, durationNs: 1, seed: 'b', what: { type: 'sim', fault } });
};
const cut = (links: object) => simFault({ type: 'network', links, trouble: { type: 'cut' } });
const reversedLatency = { latency: { minNs: 2, maxNs: 1 } };
const SIM_FAULT = 'faults[1].what.fault';

test.each<[string, string, string, RegExp]>([
  ['invalid JSON', '{', '', /JSON/],
  ['a list instead of an object', '[]', '', /expected object/],
  ['another version', editedJson((one) => (one['schema'] = 2)), 'schema', /schema 1.*2/],
  ['a missing field', editedJson((one) => delete one['nodes']), 'nodes', /missing/],
  ['a mistyped field', editedJson((one) => (one['node'] = 3)), 'node', /field name is unknown/],
  ['too many nodes', editedJson((one) => (one['nodes'] = 1e15)), 'nodes', /7.*1000000000000000/],
  [
    'a reversed range',
    editedJson((one) => Object.assign(one['profile'] ?? {}, reversedLatency)),
    'profile.latency',
    /minNs.*maxNs/,
  ],
  ['an empty fault', editedJson(({ faults }) => faults.push({})), 'faults[1].atNs', /missing/],
  [
    'an unknown fault type',
    editedJson(what({ type: 'magic' })),
    'faults[0].what.type',
    /nemesis.*"magic"/,
  ],
  [
    'an unknown kind',
    editedJson(what({ kind: 'flood' })),
    'faults[0].what.kind',
    /partition.*"flood"/,
  ],
  ['an exec fault', editedJson(what({ kind: 'exec' })), 'faults[0].what.kind', /"exec"/],
  ['an unknown shape', editedJson(what({ shape: 'two' })), 'faults[0].what.shape', /leader.*"two"/],
  [
    'too few nodes for a shape',
    editedJson(what({ kind: 'partition', shape: 'ring' })),
    'faults[0].what',
    /4 nodes.*3/,
  ],
  [
    'an incomplete membership change',
    editedJson(simFault({ type: 'membership', aim: { type: 'add' }, isUndone: false })),
    `${SIM_FAULT}.aim.count`,
    /missing/,
  ],
  ['a non-numeric spare count', editedJson((one) => (one['spares'] = 'n4')), 'spares', /"n4"/],
  [
    'an unknown voter',
    editedJson(
      simFault({ type: 'membership', aim: { type: 'set', voters: ['n9'] }, isUndone: false }),
    ),
    SIM_FAULT,
    /n9/,
  ],
  ['an invalid link count', editedJson(cut({ count: 'x' })), `${SIM_FAULT}.links.count`, /"x"/],
  [
    'an invalid node name',
    editedJson(cut({ of: ['n1', 2], direction: 'sent' })),
    `${SIM_FAULT}.links.of[1]`,
    /string/,
  ],
  [
    'an unknown victim',
    editedJson(what({ pinned: { victims: ['n4'], value: null } })),
    'faults[0].what.pinned',
    /n4/,
  ],
  [
    'no pinned value',
    editedJson(what({ pinned: { victims: ['n1'] } })),
    'faults[0].what.pinned.value',
    /missing/,
  ],
  [
    'a partition without links',
    editedJson(what({ kind: 'partition', pinned: { victims: ['n1'], value: {} } })),
    'faults[0].what.pinned.value',
    /"groups"/,
  ],
])('a scenario file with %s is rejected with the path of the field', (_, content, field, why) => {
  const path = file(content);
  expect(() => readScenarioFile(path)).toThrow(
    expect.objectContaining({
      code: 'GONG-E157',
      kind: 'usage',
      message: `invalid scenario: ${path}${field === '' ? '' : `, ${field}`}`,
      why: expect.stringMatching(why) as unknown,
    }),
  );
});

test('a missing scenario file is a usage error', () => {
  expect(() => readScenarioFile(join(directory, 'none.json'))).toThrow(
    expect.objectContaining({ code: 'GONG-E157', why: expect.stringMatching(/ENOENT/) as unknown }),
  );
});

test('the error for a directory suggests the schedule files in it', () => {
  expect(() => readScenarioFile(directory)).toThrow(
    expect.objectContaining({
      why: 'the path is a directory, not a file',
      fix: expect.stringMatching(/shrunk\.json/) as unknown,
    }),
  );
});
