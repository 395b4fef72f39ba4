import { expect, test } from 'vitest';
import { translateMaelstromFlags } from './maelstrom-aliases.ts';
import { parseStoredArgs, optionsToArgs } from '../lib/options/command-line.ts';
import { addImpliedOptions } from '../plan/implied-options.ts';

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
  ['run -w kafka --consistency-models serializable', 'run --workload kafka'],
  ['run -w echo --key-count 2 --max-txn-length 2', 'run --workload echo'],
  [
    'run -w txn-list-append --max-txn-length 2',
    'run --workload txn-list-append --set workload.length=2 --set workload.finalLength=2',
  ],
  ['run --test-count 1 --username root --rate 1e2', 'run --rate 100'],
  ['run --test-count 3', 'run --until-failure 3'],
  ['run --nodes a,b --node-count 3', 'run --nodes 3'],
  ['run -n a --node b', 'run --nodes a,b'],
  [
    'test --bin x',
    'run --bin x --nodes 5 --duration 60s --concurrency 1n --rate 5/s --operation-timeout 1000ms',
  ],
  [
    'test --bin x --nodes 3 --rate 9 --time-limit 20 --nemesis partition',
    'run --bin x --nodes 3 --duration 20s --concurrency 1n --rate 9/s --operation-timeout 1000ms --nemesis partition --nemesis-interval 10s',
  ],
  [
    'test --bin x --time-limit 2 --nemesis partition',
    'run --bin x --nodes 5 --duration 5000ms --concurrency 1n --rate 5/s --operation-timeout 1000ms --nemesis partition --nemesis-interval 2141ms',
  ],
  [
    'test --bin x --node-count 1 --nemesis partition',
    'run --bin x --nodes 1 --duration 60s --concurrency 1n --rate 5/s --operation-timeout 1000ms',
  ],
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

test('other arguments go to the nodes as text, and a typographic dash gets a warning', async () => {
  const warnings: string[] = [];
  const args = [
    'run',
    '--bin=node.py',
    '--seed',
    '-w',
    '–-nemesis',
    'partition',
    '--',
    '-w',
    '$(a b)',
  ];
  expect(await translateMaelstromFlags(args, (text) => warnings.push(text))).toEqual([
    'run',
    '--bin',
    "node.py '–-nemesis' partition -w '$(a b)'",
    '--seed',
    '-w',
  ]);
  expect(warnings).toEqual([
    expect.stringContaining('–-nemesis starts with a dash'),
    expect.stringContaining('partition is no'),
  ]);
});

test('gong test needs --bin', async () => {
  await expect(translate('test -w echo')).rejects.toMatchObject({ code: 'GONG-E614' });
});
