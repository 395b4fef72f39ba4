// Tries generated setups, and exits with 1 if Gong gives a wrong result.
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { trySetupsInParallel } from './parallel.ts';
import { drawSetups, listCombinations } from './setups.ts';
import { Tally, UNDECIDED_SHARE_MAX } from './tally.ts';
import { describeResult } from './trials.ts';

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const { values, positionals: prefixes } = parseArgs({
  allowPositionals: true,
  options: { seed: { type: 'string' }, count: { type: 'string' } },
});
const { seed = String(randomInt(1e9)) } = values;
const combinations = listCombinations().filter(
  ({ name }) => prefixes.length === 0 || prefixes.some((prefix) => name.startsWith(prefix)),
);
if (combinations.length === 0) throw new Error(`no combination starts with ${prefixes.join(', ')}`);
const count = Number(values.count ?? combinations.length);
const tally = new Tally();
await trySetupsInParallel(drawSetups(combinations, seed, count), (result) => {
  const isWrong = tally.add(result);
  if (count === 1) print(result.text);
  if (count === 1 || isWrong) print(describeResult(result));
});
print(`seed ${seed}: ${tally.describe()}`);
process.exitCode =
  tally.unexpected.length > 0 || tally.undecidedShare > UNDECIDED_SHARE_MAX ? 1 : 0;
