import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { formatRunCommand, readRecordedOptions } from '../../report/command-line.ts';
import { readManifest, writeManifest } from '../../results/manifest.ts';
import { findManifestMismatches } from '../compare/comparable.ts';
import { toReplayFile } from '../hunt/trial.ts';
import { expandSuite } from '../nightly/combinations.ts';
import { readConfig } from '../nightly/config/read.ts';
import { readSuite } from '../nightly/suite.ts';
import { buildManifest } from './manifest.ts';
import {
  type GivenOptions,
  type OptionName,
  OPTION_SPECS,
  OPTION_NAMES,
  DEFAULT_RUN_FLAGS,
  listOptionsIn,
  listOptionsAffecting,
} from '../../lib/options/values.ts';
import {
  flagOfOption,
  parseStoredArgs,
  optionsToArgs,
  formatCommand,
} from '../../lib/options/command-line.ts';
import { addReplayOptions } from '../../plan/replay-file.ts';
import { resolveRunFlags } from './run.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';

const directory = mkdtempSync(path.join(tmpdir(), 'gong-options-'));
const file = path.join(directory, 'file.json');
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const config = await planSoleWorkload(DEFAULT_RUN_FLAGS);
const text = fc.oneof(
  fc.string({ minLength: 1 }),
  fc.constantFrom('--json', '--', "it's $x", 'é\n'),
);

function anyValue(name: OptionName): fc.Arbitrary<unknown> {
  const { value, type, help, negatedHelp } = OPTION_SPECS[name];
  if (value === undefined)
    return help && negatedHelp ? fc.boolean() : fc.constant(help !== undefined);
  if (type !== 'list') return text;
  return fc.array(text, { minLength: 1 }).map((all) => all.map((one, i) => `name${i}=${one}`));
}

/** Each case sets all of the options. */
function forAll(names: readonly OptionName[], check: (options: GivenOptions) => unknown) {
  const options = fc.record(Object.fromEntries(names.map((name) => [name, anyValue(name)])));
  return fc.assert(
    fc.asyncProperty(options, async (one) => void (await check({ ...one }))),
    { numRuns: 25 },
  );
}

function manifestOf(options: GivenOptions) {
  const [flags, argv] = [resolveRunFlags({ options }), ['run', ...optionsToArgs(options)]];
  return buildManifest(config, { flags, options, argv, startedAt: new Date(0), suite: 'run' });
}

const writeSuite = (nightly: object) =>
  writeFileSync(file, JSON.stringify({ suites: { nightly } }));

test('every option survives a rendered command line and a shell', () =>
  forAll(OPTION_NAMES, (options) => {
    const script = `printf '%s\\0' ${formatCommand(options)}`;
    const args = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1);
    expect(parseStoredArgs(args)).toEqual({ words: ['npx', 'gong', 'run'], options });
  }));

test('every option survives a manifest, also one that has only the command line', () =>
  forAll(OPTION_NAMES, async (options) => {
    await writeManifest(file, await manifestOf(options));
    const manifest = await readManifest(file);
    expect(readRecordedOptions(manifest)).toEqual(options);
    expect(readRecordedOptions({ argv: manifest.argv, seed: '1' })).toEqual(options);
  }));

test('every option of a replay file survives it', () =>
  forAll(listOptionsIn('replay'), (options) => {
    writeFileSync(file, JSON.stringify(toReplayFile({ options, faults: [], isExact: true })));
    expect(addReplayOptions({ schedule: file })).toEqual({ ...options, schedule: file });
  }));

test('every option of a suite survives it', () =>
  forAll([...listOptionsIn('suite'), 'target', 'workload', 'nemesis', 'set'], async (all) => {
    const { target, workload, nemesis, set = [], ...options } = all;
    const settings = [Object.fromEntries(set.map((pair) => pair.split(/=(.*)/s)))];
    writeSuite({ targets: [target], workloads: [workload], nemeses: [nemesis], settings, options });
    const suite = (await readConfig(file))?.config.suites['nightly'] ?? {};
    const combinations = await expandSuite(suite, () => expect.unreachable());
    expect(combinations.map((one) => one.options)).toEqual([all]);
  }));

test('a suite with overlapping faults also runs without faults, and does not hunt', async () => {
  const options = {
    faultsAtOnce: 2,
    faultDuration: '1..3s',
    sessions: true,
    progressTimeout: '9s',
  };
  writeSuite({ options, simulated: false });
  const { combinations } = await readSuite(undefined, { config: file });
  const [calm, faulty] = combinations;
  expect(calm?.options).toMatchObject({ nemesis: 'none', sessions: true, progressTimeout: '9s' });
  expect(faulty?.options).toMatchObject({ faultsAtOnce: '2', faultDuration: '1..3s' });
  expect(combinations.filter(({ hunt }) => hunt !== undefined)).toEqual([]);
});

test.each(listOptionsAffecting('faults'))(
  'runs are incomparable if only one sets %s',
  async (name) => {
    const runs = [await manifestOf({}), await manifestOf({ [name]: '3' })];
    expect(findManifestMismatches(runs)).toMatchObject([{ name: flagOfOption(name) }]);
  },
);

test('a stored command with a flag and its negation is replayed with the last one', () => {
  const argv = 'gong run --nodes 3 --stop-on-violation --nodes=7 --no-stop-on-violation'.split(' ');
  expect(formatRunCommand({ argv, seed: '4' })).toBe(
    'npx gong run --nodes 7 --seed 4 --no-stop-on-violation',
  );
});

test('an option with a password is refused before anything is recorded', async () => {
  const flags = { ...DEFAULT_RUN_FLAGS, endpoints: 'http://me:secret@127.0.0.1:1' };
  await expect(planSoleWorkload(flags)).rejects.toMatchObject({ code: 'GONG-E149' });
});
