import type { ComparisonDocument } from '../../../experiments/compare/document.ts';
import { randomSeed } from '../../../plan/inputs.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { createTempDirectory } from '../../acceptance/gong.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';
import { createJsonCaller, type SweepJson, THROTTLED_STORE } from '../../acceptance/tuning.ts';

export const tuningIdentical: Scenario = {
  name: 'tuning-identical',
  promise:
    'with the load of a benchmark, at most 3 of 20 comparisons of one minute call identical variants different',
  isLengthy: true,
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    const call = createJsonCaller(id, directory.path);
    const [count, differentMax] = isShort ? [4, 1] : [20, 3];
    let different = 0;
    for (let i = 0; i < count; i++) {
      const line = `compare ${THROTTLED_STORE} --set capacity=3000 --set copy=1 --set copy=2 --keys 1000 --max-time 1m`;
      const { primary, sentence } = await call<ComparisonDocument>(line);
      log(sentence);
      must(primary.low !== null, 'the comparison had too few pairs to find any difference');
      if (primary.answer === 'better' || primary.answer === 'worse') different++;
    }
    log(`${different} of ${count} comparisons found a difference`);
    must(different <= differentMax, 'too many comparisons were wrong');
  },
};

export const tuningStalls: Scenario = {
  name: 'tuning-stalls',
  promise:
    'a variant that stalls for a tenth of every 10 to 40 s never wins on p99 with --max-time 5m',
  isLengthy: true,
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    const call = createJsonCaller(id, directory.path);
    for (let i = 0; i < (isShort ? 1 : 8); i++) {
      const seed = randomSeed();
      const periodMs = Math.round(10_000 + 30_000 * makeRandom(seed).float());
      const variants = `--variant 'steady: delayMs=200' --variant 'stalls: delayMs=40 stallEveryMs=${periodMs}'`;
      const { primary, sentence } = await call<ComparisonDocument>(
        `compare ${THROTTLED_STORE} ${variants} --operations write --keys 64 --rate 100/s --metric p99 --max-time 5m --seed ${seed}`,
      );
      log(`seed ${seed}, every ${periodMs} ms: ${sentence}`);
      must(primary.low !== null, 'the comparison had too few pairs to find any winner');
      must(primary.answer !== 'better', 'the variant that stalls has won');
    }
  },
};

export const tuningConnections: Scenario = {
  name: 'tuning-connections',
  promise:
    'by --knee, a slow variant with three times the capacity wins, and does not lose with too few connections',
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const variants = `--variant 'direct: capacity=400' --variant 'batched: delayMs=250 capacity=1200'`;
    const line = `compare ${THROTTLED_STORE} ${variants} --operations write --keys 64 --knee 'p99 < 600ms' --rate 200/s --duration 1s --precision 20%`;
    for (const [flags, answer] of [
      ['', 'better'],
      ['--connections 64', 'cannot tell'],
    ]) {
      const { primary, sentence } = await createJsonCaller(
        id,
        directory.path,
      )<ComparisonDocument>(`${line} ${flags}`);
      log(sentence);
      must(primary.answer === answer && primary.low !== null, `the answer should be "${answer}"`);
    }
  },
};

export const tuningKnee: Scenario = {
  name: 'tuning-knee',
  promise: 'a sweep by --knee ranks three known capacities correctly, and finds each within 15 %',
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const capacities = [450, 700, 300];
    const line = `sweep ${THROTTLED_STORE} --set capacity=${capacities.join()} --keys 100 --knee 'p99 < 100ms'`;
    const { combinations, decision } = await createJsonCaller(id, directory.path)<SweepJson>(
      line,
      0,
    );
    log(decision.join('\n'));
    for (const [i, { name, estimates }] of combinations.entries()) {
      const { value, interval } = estimates[0] ?? {};
      log(`${name}: ${value?.toFixed(0)}/s (${interval?.map(Math.round).join(' to ')})`);
      must(Math.abs(Number(value) / Number(capacities[i]) - 1) <= 0.15, 'the rate is wrong');
    }
    must(combinations.map(({ rank }) => rank).join() === '2,1,3', 'the ranks are wrong');
  },
};
