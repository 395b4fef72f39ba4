// Fuzzes the history readers with damaged files: npm run fuzz:histories -- --inputs 200000
import { parseArgs } from 'node:util';
import { readDecompressionBombs } from './bombs.ts';
import { mutateText, generateSamples } from './samples.ts';
import { checkFuzzedHistory, type FuzzOutcome } from './try-input.ts';

const { values } = parseArgs({
  options: {
    inputs: { type: 'string', default: '200000' },
    seed: { type: 'string', default: '1' },
    'no-bombs': { type: 'boolean', default: false },
  },
});

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const seed = Number(values.seed);
const inputs = Number(values.inputs);
const all = generateSamples(seed);
const outcomes: Record<FuzzOutcome, number> = { refused: 0, 'no model': 0, judged: 0 };
let slowest = { ms: 0, input: 0 };

for (let input = 0; input < inputs; input++) {
  const sample = all[input % all.length];
  if (sample === undefined) break;
  const bytes = mutateText(sample.text, seed + input);
  const begin = performance.now();
  try {
    outcomes[checkFuzzedHistory(bytes, sample.hasLines)]++;
  } catch (error) {
    const text = new TextDecoder().decode(bytes.subarray(0, 3000));
    print(`input ${input} of --seed ${seed} (${sample.format}) failed: ${String(error)}\n${text}`);
    throw error;
  }
  const ms = performance.now() - begin;
  if (ms > slowest.ms) slowest = { ms, input };
}

for (const [outcome, count] of Object.entries(outcomes)) print(`${outcome}: ${count}`);
print(`the slowest took ${slowest.ms.toFixed(0)} ms (input ${slowest.input})`);
if (!values['no-bombs']) {
  let slowestBomb = { ms: 0, what: '' };
  let count = 0;
  for await (const bomb of readDecompressionBombs()) {
    count++;
    if (bomb.ms > slowestBomb.ms) slowestBomb = bomb;
  }
  print(
    `${count} compression bombs rejected, the slowest after ${slowestBomb.ms.toFixed(0)} ms ` +
      `(${slowestBomb.what})`,
  );
}
print(`peak memory: ${(process.resourceUsage().maxRSS / 1024).toFixed(0)} MiB`);
print(`passed ${inputs} inputs`);
