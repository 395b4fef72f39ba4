import { chmod, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createTempDirectory } from '../../../dev/acceptance/gong.ts';
import { runPgbench } from '../../../dev/testing/pgbench.ts';
import { isTestDependencyAvailable } from '../../../dev/testing/present.ts';
import { execute, launch } from '../../../dev/testing/secured-servers.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { makePostgresTarget } from '../../../targets/postgres/index.ts';
import { PG_DRIVER_AND_DIALECT } from '../../../targets/postgres/wire.ts';
import { DRAWN_VARIABLES, drawExpression } from './testing/draw-expression.ts';
import { createEvaluator, describeResult } from './testing/evaluate.ts';

const SEED = process.env['GONG_TEST_SEED'] ?? 'agreement';
const EXPRESSIONS = process.env['GONG_RUNS'] === 'all' ? 5000 : 200;
const SAMPLES = 20_000;
/** Two samples of one distribution exceed this Kolmogorov-Smirnov distance once in 10^8 times. */
const DISTANCE_MAX = Math.sqrt(Math.log(2e8) / SAMPLES);

describe.runIf(await isTestDependencyAvailable('postgres'))('compared with pgbench', () => {
  const stack = new AsyncDisposableStack();
  let [url, script] = ['', ''];
  beforeAll(async () => {
    const { path: directory } = stack.use(await createTempDirectory());
    await chmod(directory, 0o755);
    [url = ''] = await launch({ stack, directory, id: 'test' }, makePostgresTarget(), 'pg', 1);
    await execute(PG_DRIVER_AND_DIALECT, url, 'SELECT 1');
    script = path.join(directory, 'script.sql');
  });
  afterAll(() => stack.disposeAsync());

  /** Returns the values that pgbench prints, such as `int 5`. */
  async function askPgbench(expressions: readonly string[], times = 1): Promise<string[]> {
    await writeFile(script, expressions.map((one) => `\\set x debug(${one})\n`).join(''));
    const variables = Object.entries(DRAWN_VARIABLES).map((pair) => `-D${pair.join('=')}`);
    const output = await runPgbench(url, ['-n', `-t${times}`, '-f', script, ...variables]);
    return Array.from(output.matchAll(/^debug\(.*\): (.*)$/gm), ([, value = '']) => value);
  }

  test(`${EXPRESSIONS} drawn expressions have the same value, and the others fail in both (seed ${SEED})`, async () => {
    const random = makeRandom(SEED);
    const [valid, invalid]: [string[], string[]] = [[], []];
    while (valid.length < EXPRESSIONS) {
      const text = drawExpression(random);
      (describeResult(text, DRAWN_VARIABLES) === 'error' ? invalid : valid).push(text);
    }
    const theirs = await askPgbench(valid);
    const differences = valid
      .map((text, i) => ({ text, gong: describeResult(text, DRAWN_VARIABLES), pgbench: theirs[i] }))
      .filter(({ gong, pgbench = '' }) => gong !== pgbench && !areNearDoubles(gong, pgbench));
    expect(differences).toEqual([]);
    expect(new Set(theirs.map((one) => one.split(' ')[0])).size).toBe(4);
    for (const text of invalid)
      await expect(askPgbench([text]), text).rejects.toThrow(/evaluation of meta-command failed/);
  });

  test.each([
    'random(-3, 6)',
    'random(1, 1000000000000)',
    'random(-4000000000000000000, 4000000000000000000)',
    'random(1, 4000000000000000000) % 8',
    'random_exponential(1, 10, 3.0)',
    'random_exponential(-500, 100000, 0.2)',
    'random_gaussian(1, 10, 2)',
    'random_gaussian(1, 100000, 6.5)',
    'random_zipfian(1, 10, 1.001)',
    'random_zipfian(5, 1000000, 1.07)',
    'random_zipfian(1, 100, 2.5)',
    'permute(random(0, 999), 1000)',
  ])('%s has the same distribution', async (text) => {
    const theirs = (await askPgbench([text], SAMPLES)).map((one) => Number(one.split(' ')[1]));
    const draw = createEvaluator(text, DRAWN_VARIABLES, SEED);
    expect(theirs).toHaveLength(SAMPLES);
    const ours = theirs.map(() => Number(draw()));
    expect(measureDistance(ours, theirs)).toBeLessThan(DISTANCE_MAX);
  });
});

/** The mathematical libraries of C and JavaScript may differ in the last bit. */
function areNearDoubles(...results: [string, string]): boolean {
  const [a = NaN, b = NaN] = results.map((one) => Number(/^double (.*)/.exec(one)?.[1]));
  return a !== 0 && Math.abs(a / b - 1) < 1e-13;
}

/** The largest difference between the distribution functions of two samples of the same size. */
function measureDistance(first: readonly number[], second: readonly number[]): number {
  const excess = new Map<number, number>();
  for (const value of first) excess.set(value, (excess.get(value) ?? 0) + 1);
  for (const value of second) excess.set(value, (excess.get(value) ?? 0) - 1);
  let [sum, largest] = [0, 0];
  for (const [, count] of [...excess].toSorted(([a], [b]) => a - b))
    largest = Math.max(largest, Math.abs((sum += count)));
  return largest / first.length;
}
