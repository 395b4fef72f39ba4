// Fuzzes the inputs of the reference node: npm run fuzz -- --inputs 100000
import { parseArgs } from 'node:util';
import { fuzzSnapshots } from './snapshots-target.ts';
import type { FuzzerFunction } from './target.ts';
import { fuzzPeers } from './peers-target.ts';
import { fuzzHttp } from './http-target.ts';
import { fuzzLiars } from './liars-target.ts';
import { fuzzWal } from './wal-target.ts';

const FUZZ_TARGETS: Readonly<Record<string, FuzzerFunction>> = {
  peers: fuzzPeers,
  liars: fuzzLiars,
  http: fuzzHttp,
  wal: fuzzWal,
  snapshots: fuzzSnapshots,
};

const USAGE = `npm run fuzz -- [--target ${Object.keys(FUZZ_TARGETS).join('|')}] [--inputs 100000] [--seed N] [--path P]
  Without --target all targets run. A failure prints the seed and path that reproduce it.`;

const { values } = parseArgs({
  options: {
    target: { type: 'string', multiple: true, default: Object.keys(FUZZ_TARGETS) },
    inputs: { type: 'string', default: '100000' },
    seed: { type: 'string' },
    path: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});

function exitWithMessage(code: number, message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(code);
}

function formatErrorChain(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause === undefined ? '' : `\ncaused by ${formatErrorChain(error.cause)}`;
  return (error.stack ?? error.message) + cause;
}

if (values.help) exitWithMessage(0, USAGE);
const inputs = Number(values.inputs);
const seed = values.seed === undefined ? Date.now() & 0x7fff_ffff : Number(values.seed);
if (!Number.isSafeInteger(inputs) || inputs < 1 || !Number.isSafeInteger(seed))
  exitWithMessage(64, USAGE);

for (const name of values.target) {
  const fuzz = FUZZ_TARGETS[name];
  if (fuzz === undefined) exitWithMessage(64, `unknown target ${name}\n${USAGE}`);
  const log = (line: string): void => void process.stdout.write(`${name}: ${line}\n`);
  log(`${inputs} inputs, --seed ${seed}`);
  const began = performance.now();
  try {
    const report = await fuzz({ inputs, seed, path: values.path });
    for (const [what, count] of Object.entries(report.counts)) log(`${count} ${what}`);
    log(`passed ${report.inputs} inputs in ${((performance.now() - began) / 1000).toFixed(0)} s`);
  } catch (error) {
    exitWithMessage(1, `${name}: failed, --seed ${seed}\n${formatErrorChain(error)}`);
  }
}
