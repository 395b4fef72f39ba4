// Measures the counterexamples of custom models: npm run bench:counterexamples [-- --seed N]
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { makeRandom } from '../../../lib/prng.ts';
import type { DrawnHistory, Measurement } from './measure.ts';

/** `cache` and `leases` are nondeterministic. The last two were not used to develop the search. */
const MODELS = [
  'append',
  'cache',
  'directory',
  'leases',
  'ledger',
  'revisions',
  'timers',
  'warehouse',
];
const HISTORIES = 60;
const OPS = { min: 200, max: 100_000 };
const LIMITS = { decidedMin: 50, smallShareMin: 0.9, smallOpsMax: 12, ratio: 2, extraSeconds: 0.3 };

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** Every third history has timeouts: 2 to 10 on average, whatever its length. */
function drawHistories(seed: number): readonly DrawnHistory[] {
  const random = makeRandom(seed);
  return Array.from({ length: HISTORIES }, (_, i) => {
    const model = MODELS[i % MODELS.length] as string;
    const ops = Math.round(OPS.min * (OPS.max / OPS.min) ** random.float());
    const clients = random.integer(3, model === 'cache' ? 4 : 8);
    const timeouts = i % 3 === 2 ? random.integer(2, 10) / ops : 0;
    const options = { ops, clients, timeouts, wrong: 0.3 + 0.5 * random.float() };
    return { model, options, seed: seed + i };
  });
}

function measure(history: DrawnHistory): Measurement {
  const program = path.join(import.meta.dirname, 'measure.ts');
  const args = [program, JSON.stringify(history)];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
}

function isCheap({ verdictSeconds, wholeSeconds }: Measurement): boolean {
  return wholeSeconds <= LIMITS.ratio * verdictSeconds + LIMITS.extraSeconds;
}

function formatRow({ model, options }: DrawnHistory, measured: Measurement): string {
  const { ops, clients, timeouts = 0 } = options;
  const { isDecided, verdictSeconds, wholeSeconds, counterexample: found } = measured;
  const history = `${model}, ${ops} operations, ${clients} clients, ${Math.round(timeouts * ops)} timeouts`;
  const time = `${verdictSeconds.toFixed(2)} s, whole ${wholeSeconds.toFixed(2)} s`;
  const size =
    found &&
    `${found.listed} listed (${found.strong} strong), ${found.unlisted} unlisted, ` +
      `${found.states} start states${found.isMinimal ? '' : ', not minimal'}`;
  const results = [
    size ?? (isDecided ? 'no counterexample' : 'undecided'),
    ...(isCheap(measured) ? [] : ['TOO SLOW']),
    ...(found?.defect === undefined ? [] : [`REJECTED: ${found.defect}`]),
  ];
  return `${history.padEnd(56)} ${time.padEnd(24)} ${results.join('; ')}`;
}

const { values } = parseArgs({ options: { seed: { type: 'string' } } });
const seed = values.seed === undefined ? randomInt(2 ** 30) : Number(values.seed);
print(`seed ${seed}; CPU time of the verdict, and with the evidence`);
const decided: Measurement[] = [];
for (const history of drawHistories(seed)) {
  const measured = measure(history);
  print(formatRow(history, measured));
  if (measured.isDecided) decided.push(measured);
}
const found = decided.flatMap(({ counterexample }) => counterexample ?? []);
const small = found.filter(({ listed }) => listed <= LIMITS.smallOpsMax);
const complete = small.filter(({ unlisted }) => unlisted === 0).length;
const verified = found.filter(({ defect }) => defect === undefined).length;
const cheap = decided.filter(isCheap).length;
print(`${decided.length} of ${HISTORIES} decided, at least ${LIMITS.decidedMin}`);
print(`${small.length} list at most ${LIMITS.smallOpsMax} operations, ${complete} of them all`);
print(`${cheap} cost at most ${LIMITS.ratio} times the verdict plus ${LIMITS.extraSeconds} s`);
print(`${verified} of ${found.length} counterexamples verified`);
const isMet =
  decided.length >= LIMITS.decidedMin &&
  small.length >= LIMITS.smallShareMin * decided.length &&
  cheap === decided.length &&
  verified === found.length;
if (!isMet) process.exitCode = 1;
