import { expect, test } from 'vitest';
import { translateMaelstromFlags } from './maelstrom-aliases.ts';
import { parseStoredArgs, optionsToArgs } from '../lib/options/command-line.ts';
import { addImpliedOptions } from '../experiments/run/implied-options.ts';

async function translate(line: string): Promise<string> {
  const { words, options } = parseStoredArgs(
    await translateMaelstromFlags(line.split(/(?<!>=) (?!>=)/)),
  );
  return [...words, ...optionsToArgs(addImpliedOptions(options))].join(' ');
}

test.each([
  [
    'run -w echo --bin x --node-count=1 --time-limit 10 --log-net-send',
    'run --bin x --nodes 1 --workload echo --duration 10s --operation-timeout 5000ms',
  ],
  [
    'run --bin x --rate 2.5 --nemesis-interval 3 --latency 200',
    'run --bin x --latency 200 --rate 2.5/s --operation-timeout 2000ms --nemesis-interval 3s',
  ],
  [
    'run --bin x --rate 5/s --operation-timeout 9s',
    'run --bin x --rate 5/s --operation-timeout 9s',
  ],
  ['hunt --time-limit 60', 'hunt --budget 60s'],
  ['run --rate 5', 'run --rate 5'],
  ['run --availability total', 'run --threshold ok >= 100%'],
  ['run --availability 0.999', 'run --threshold ok >= 99.9%'],
  ['run --consistency-models read-committed,serializable', 'run --isolation serializable'],
  ['run -w lin-kv --consistency-models linearizable', 'run --workload lin-kv'],
])('%s means %s', async (given, expected) => {
  expect(await translate(given)).toBe(expected);
  expect(await translate(expected)).toBe(expected);
});

test.each(['--availability 2', '--consistency-models serializable,strong-snapshot-isolation'])(
  '%s is refused',
  async (flag) => {
    await expect(translate(`run ${flag}`)).rejects.toMatchObject({ code: 'GONG-E062' });
  },
);
