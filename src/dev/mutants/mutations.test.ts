import { stripTypeScriptTypes } from 'node:module';
import { expect, test } from 'vitest';
import { type Mutant, readMutants } from './catalogue.ts';
import { mutantMatchesRule, readEquivalentMutants } from './equivalents.ts';
import { insertMutantSwitches, insertCoverageProbes } from './instrument.ts';
import { findMutations } from './mutations.ts';
import { formatReport, computeScore } from './report.ts';
import { MutantSwitch } from './switch.ts';
import { summarizeJournal } from './trials.ts';

const SOURCE = `
const LIMIT: number = 9;
export function clamp(value: number, seen: number[]): number {
  assert(value === value, 'a number');
  if (value > LIMIT && seen.length < 2) return LIMIT;
  seen.push(value);
  if (value < 0) throw new RangeError(\`\${value + 1} is too small\`);
  return value + 1;
}
`;

const numbered = findMutations(SOURCE).map((mutation, id) => ({ ...mutation, id }));

/** Compiles the source, and returns its function. */
function compile(source: string): (value: number, seen: number[]) => number {
  const code = stripTypeScriptTypes(source).replace('export function', 'return function');
  // The evaluated code is a constant of this file.
  // oxlint-disable-next-line no-new-func, typescript/no-implied-eval
  return new Function('assert', code)(() => {}) as (value: number, seen: number[]) => number;
}

test('mutation changes comparisons, conditions, constants and calls, but not assertions, throws or top-level code', () => {
  const changes = numbered.map(({ operator, start, end, text }) => [
    operator,
    SOURCE.slice(start, end),
    text,
  ]);
  const both = 'value > LIMIT && seen.length < 2';
  expect(changes).toEqual([
    ['condition never holds', both, 'false'],
    ['condition always holds', both, 'true'],
    ['comparison turned', both, 'value > LIMIT || seen.length < 2'],
    ['comparison turned', 'value > LIMIT', 'value >= LIMIT'],
    ['comparison turned', 'seen.length < 2', 'seen.length <= 2'],
    ['constant shifted', '2', '3'],
    ['call dropped', 'seen.push(value);', undefined],
    ['condition never holds', 'value < 0', 'false'],
    ['condition always holds', 'value < 0', 'true'],
    ['comparison turned', 'value < 0', 'value <= 0'],
    ['constant shifted', '0', '1'],
    ['constant shifted', '1', '2'],
  ]);
});

test('instrumented code contains all mutants, and behaves as the original while none is switched on', async () => {
  const mutants = new MutantSwitch();
  const clamp = compile(insertMutantSwitches(SOURCE, numbered));
  expect([clamp(3, []), clamp(10, []), clamp(10, [1, 2])]).toEqual([4, 9, 11]);
  const passed = { mutants: [], turns: 10 };
  const results: unknown[] = [];
  for (const { id } of numbered) {
    const seen: number[] = [];
    await mutants.tryKillMutant(id, passed, async () => {
      results.push([clamp(9, seen), seen.length]);
    });
  }
  // Mutants 2 to 4 clamp the value 9, and mutant 7 does not record it.
  expect(results).toEqual([
    [10, 1],
    [9, 0],
    [9, 0],
    [9, 0],
    [10, 1],
    [10, 1],
    [10, 0],
    [10, 1],
    [10, 1],
    [10, 1],
    [11, 1],
  ]);
});

test('a trial tests only the mutants that would change a value in that trial', async () => {
  const mutants = new MutantSwitch();
  const clamp = compile(insertCoverageProbes(SOURCE, numbered));
  // The value is within the limit, so `seen.length` is never evaluated.
  const { mutants: passed, turns } = await mutants.measureCoverage(async () => void clamp(3, []));
  const described = numbered.map(({ operator, start, end }) => [
    operator,
    SOURCE.slice(start, end),
  ]);
  expect(passed.map((id) => described[id])).toEqual([
    ['condition always holds', 'value > LIMIT && seen.length < 2'],
    ['comparison turned', 'value > LIMIT && seen.length < 2'],
    ['call dropped', 'seen.push(value);'],
    ['condition always holds', 'value < 0'],
    ['constant shifted', '0'],
    ['constant shifted', '1'],
  ]);
  expect(turns).toBeGreaterThan(0);
});

test('a mutant that throws or loops forever counts as killed', async () => {
  const mutants = new MutantSwitch();
  const passed = { mutants: [1], turns: 10 };
  const isKilled = (run: () => Promise<void>): Promise<boolean> =>
    mutants.tryKillMutant(1, passed, run);
  expect(await isKilled(async () => {})).toBe(false);
  expect(
    await isKilled(async () => {
      throw new Error('noticed');
    }),
  ).toBe(true);
  expect(
    await isKilled(async () => {
      while (globalThis.gongMutant(1)) continue;
    }),
  ).toBe(true);
  // The turn limit does not apply between mutants.
  for (let i = 0; i < 100_000; i++) globalThis.gongMutant(1);
});

test('a mutant that crashes its process counts as killed', () => {
  const { killed } = summarizeJournal([
    { type: 'begun', trial: 'a', mutant: 1 },
    { type: 'ended', isKilled: false },
    { type: 'begun', trial: 'a', mutant: 2 },
    { type: 'begun', trial: 'b', mutant: 3 },
    { type: 'ended', isKilled: true },
  ]);
  expect([...killed]).toEqual([
    [2, 'a'],
    [3, 'b'],
  ]);
});

function mutant(id: number, file: string): Mutant {
  const lineText = `if (a > ${id}) return;`;
  return {
    id,
    file,
    line: 10 + id,
    lineText,
    operator: 'comparison turned',
    start: 0,
    end: 1,
    original: `a > ${id}`,
    text: `a >= ${id}`,
  };
}

test('the mutation score excludes equivalent mutants, and the report lists the survivors', () => {
  const mutants = [mutant(0, 'x.ts'), mutant(1, 'x.ts'), mutant(2, 'y.ts'), mutant(3, 'y.ts')];
  const equivalent = {
    file: 'y.ts',
    line: 'if (a > 2) return;',
    operators: ['comparison turned'],
    why: 'a is never 2',
  } as const;
  expect(mutants.filter((one) => mutantMatchesRule(one, equivalent)).map(({ id }) => id)).toEqual([
    2,
  ]);
  const killed = new Set([0, 3]);
  expect(computeScore(mutants, killed, [equivalent])).toMatchObject({
    killed: 2,
    equivalent: 1,
    survivors: [{ id: 1 }],
    share: 2 / 3,
  });
  const report = formatReport(mutants, killed, [equivalent]);
  expect(report.slice(1).map((line) => line.split(/\s{2,}/))).toEqual([
    ['x.ts', '2', '1', '0', '1', '50.0 %'],
    ['y.ts', '2', '1', '1', '0', '100.0 %'],
    ['all', '4', '2', '1', '1', '66.7 %'],
    ['x.ts:11 comparison turned: a > 1 -> a >= 1'],
  ]);
});

test('every entry of equivalents.json matches an existing mutant and gives a reason', () => {
  const mutants = readMutants();
  expect(mutants.length).toBeGreaterThan(2000);
  const unknown = readEquivalentMutants().filter(
    (equivalent) =>
      !mutants.some((one) => mutantMatchesRule(one, equivalent)) || equivalent.why === '',
  );
  expect(unknown).toEqual([]);
});
