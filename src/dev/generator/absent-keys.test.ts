import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { toReplayFile } from '../../experiments/hunt/trial.ts';
import { defined } from '../../lib/assert.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import type { RunPurpose } from '../../plan/purpose.ts';
import { addReplayOptions } from '../../plan/replay-file.ts';
import type { RunJson } from '../../report/json.ts';
import { runPaths } from '../../results/paths.ts';
import { drawSetup, listCombinations, type Setup } from './setups.ts';
import { SimulatedProject } from './simulate.ts';
import { observeSetup } from './trials.ts';

const COMBINATIONS = listCombinations();
const OPTIONS = { workload: 'register', seed: '1', duration: '3s', rate: '150/s' };

function makeSetup(bug: string, changes: Partial<Setup> = {}): Setup {
  const name = `run/linearizable/register/${bug}`;
  const found = COMBINATIONS.find((one) => one.name === name);
  const drawn = drawSetup(defined(found, name), '1');
  const conduct = { ...drawn.conduct, latencyNs: 200_000 };
  return { ...drawn, conduct, topology: 'single', canDelete: true, rejection: 'none', ...changes };
}

async function run(setup: Setup, options: GivenOptions = {}, purpose: RunPurpose = 'test') {
  using project = new SimulatedProject(setup);
  const request = { options: { ...OPTIONS, ...options }, purpose };
  const { exit, json, directory = '' } = await project.perform(request);
  const paths = runPaths(directory);
  const read = (path: string): string => readFileSync(path, 'utf8');
  return { exit, json: json as RunJson, text: project.text, history: read(paths.history) };
}

describe.each(['create-overwrites', 'create-race', 'absent-matches'])('the bug %s', (bug) => {
  test('fails a run, whose diagnosis names the client as a possible cause', async () => {
    const { exit, json } = await run(makeSetup(bug));
    expect(exit).toBe(EXIT.violation);
    expect(json.diagnoses?.[0]).toMatchObject({
      name: 'condition-ignored',
      typicalCause: expect.stringContaining('the client omits the condition'),
    });
    expect(json.diagnoses?.[0]?.circumstances).toBeUndefined();
  });

  test('passes with --no-absent-keys', async () => {
    expect((await run(makeSetup(bug), { absentKeys: false })).exit).toBe(EXIT.pass);
  });
});

test('a hunt finds racing creates', async () => {
  const setup = makeSetup('create-race', { command: 'hunt' });
  expect((await observeSetup(setup)).exit).toBe(EXIT.violation);
});

test('a correct target gets every request, and the result has no note', async () => {
  const { exit, json, history } = await run(makeSetup('correct'));
  expect([exit, json.notes, json.omittedRequests]).toEqual([EXIT.pass, [], undefined]);
  expect(history).toContain('"f":"delete"');
  expect(history).toContain('"value":[null,3]');
});

test.each([
  ['fail', ['create', 'expect'], 'cas ended with "KEY not found"'],
  ['throw', ['create', 'expect'], 'cas ended with "TypeError: KEY has no version"'],
  ['decline', ['create'], 'cas returned applied: false'],
] as const)(
  'a target whose cas of an absent key is to %s passes without %j',
  async (rejection, omitted, why) => {
    const { exit, json, text, history } = await run(makeSetup('correct', { rejection }));
    expect(exit).toBe(EXIT.pass);
    expect(json.omittedRequests).toEqual(omitted.map((request) => ({ request, why })));
    const note = `note: register did not test a cas that creates a key: ${why}`;
    expect(json.notes).toContain(note);
    expect(text).toContain(note);
    expect(history).not.toMatch(/"value":\[null|"type":"(fail|info)"/);
    expect(history).toContain('"f":"delete"');
  },
);

test('a comparison keeps the load of earlier releases, unless it has --absent-keys', async () => {
  const setup = makeSetup('absent-matches');
  expect((await run(setup, {}, 'comparison')).history).not.toContain('k900000000');
  expect((await run(setup, { absentKeys: true }, 'comparison')).exit).toBe(EXIT.violation);
});

test('only a replay file of an earlier release omits the requests', async () => {
  const setup = makeSetup('create-overwrites');
  using project = new SimulatedProject(setup);
  const current = toReplayFile({ options: OPTIONS, faults: [], isExact: true });
  const replay = async (file: object): Promise<number> => {
    const options = addReplayOptions({ schedule: project.writeJson('replay.json', file) });
    return (await run(setup, options)).exit;
  };
  expect(await replay(current)).toBe(EXIT.violation);
  expect(await replay({ ...current, options: OPTIONS })).toBe(EXIT.pass);
});

test('a limit on staleness omits the deletes, which would hide the age of a read', async () => {
  const { history } = await run(makeSetup('correct'), { threshold: ['staleness(max) < 1s'] });
  expect(history).toContain('"value":[null,3]');
  expect(history).not.toContain('"f":"delete"');
});
