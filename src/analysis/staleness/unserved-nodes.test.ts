import { expect, test } from 'vitest';
import { type HistoryEvent, MODELS, WRITERS } from '../../../checker/index.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { defined } from '../../lib/assert.ts';
import type { Manifest } from '../../results/manifest.ts';
import { readHistory } from '../histories/read.ts';
import { reportStaleness } from './files/report-staleness.ts';
import { readRunContext } from './files/run-staleness.ts';

type Step = Pick<HistoryEvent, 'f' | 'value' | 'node'> & Partial<HistoryEvent>;

const write = (value: number, key = 'a'): Step => ({ f: 'write', key, value, node: 'n1' });
const read = (node: string, value: number, end: Partial<Step> = {}): Step => ({
  f: 'read',
  key: 'a',
  value,
  node,
  ...end,
});
const REDIRECTED = { servedBy: 'n1', isRedirected: true } as const;

function toEvents(steps: readonly Step[]): readonly HistoryEvent[] {
  return steps
    .flatMap(({ type = 'ok', servedBy, isRedirected, ...common }, process) => [
      { ...common, process, type: 'invoke' as const, ...(common.f === 'read' && { value: null }) },
      {
        ...common,
        process,
        type,
        ...(servedBy && { servedBy }),
        ...(isRedirected && { isRedirected }),
      },
    ])
    .map((event, index) => ({ ...event, index, time: index * 1e6 }));
}

function format(name: 'jsonl' | 'edn' | 'csv', steps: readonly Step[]) {
  const writer = defined(WRITERS.get(name), 'no writer')();
  const text =
    writer.head +
    toEvents(steps)
      .map((event) => writer.write(event))
      .join('');
  return { text, losses: writer.losses };
}

async function measureText(name: string, text: string, manifest?: Partial<Manifest>) {
  using project = new ScratchProject();
  const history = await readHistory(project.write(name, text));
  const context = await readRunContext(
    undefined,
    manifest && ({ config: {}, ...manifest } as Manifest),
  );
  return reportStaleness(history, defined(MODELS.get('register'), 'no model'), context);
}

const measure = (steps: readonly Step[], manifest?: Partial<Manifest>) =>
  measureText('history.jsonl', format('jsonl', steps).text, manifest);

const THRICE_REDIRECTED = [1, 2, 3].flatMap((value) => [
  write(value),
  read('n2', value, REDIRECTED),
]);

test.each([
  ['history.jsonl', format('jsonl', THRICE_REDIRECTED).text],
  ['history.edn', format('edn', THRICE_REDIRECTED).text],
  ['foreign.jsonl', format('jsonl', THRICE_REDIRECTED).text.replaceAll('"process"', '"client"')],
  [
    'intervals.csv',
    [
      'process,f,value,start_ms,end_ms,node,servedBy,isRedirected',
      '0,write,1,0,1,n1,,',
      ...[2, 4, 6].map((ms) => `1,read,1,${ms},${ms + 1},n2,n1,true`),
      '',
    ].join('\n'),
  ],
])('the redirected reads in %s count for their server', async (name, text) => {
  const { unserved, rows } = await measureText(name, text);
  expect(unserved).toEqual([{ node: 'n2', redirected: 3 }]);
  expect(rows).toMatchObject([{ reads: 3 }, { node: 'n1', reads: 3 }]);
});

test('the CSV writer says that it drops the redirects', () => {
  expect(format('csv', THRICE_REDIRECTED).losses).toEqual([expect.stringContaining('redirects')]);
});

test('a stale read that was redirected to an unknown server counts for no node', async () => {
  const report = await measure([write(1), write(2), read('n2', 1, { isRedirected: true })]);
  expect(report.rows).toMatchObject([{ node: null, reads: 1, stale: 1 }]);
  expect(report.stale.listWorst(1)).toMatchObject([{ node: null }]);
  expect(report.visibility.find(({ node }) => node === 'n2')).toMatchObject({
    writes: 0,
    missed: 0,
  });
});

test.each([
  ['forwarded a read', [read('n2', 1, { servedBy: 'n1' })], []],
  ['served one read and redirected another', [read('n2', 1), read('n2', 1, REDIRECTED)], []],
  ['received only a write', [{ ...write(2), node: 'n2' }], []],
  [
    'accepted a write and redirected its read',
    [{ ...write(2), node: 'n2' }, read('n2', 2, REDIRECTED)],
    ['n2'],
  ],
  ['refused its read', [read('n2', 1, { type: 'fail' })], ['n2']],
  ['never responded', [read('n2', 1, { type: 'info' })], ['n2']],
] as const)('if n2 %s, the nodes without a read are as listed', async (_, steps, nodes) => {
  const { unserved } = await measure([write(1), read('n1', 1), ...steps]);
  expect(unserved.map(({ node }) => node)).toEqual(nodes);
});

test('a follower may redirect all reads if they need the leader', async () => {
  const { unserved, visibility } = await measure(THRICE_REDIRECTED, { readsNeedLeader: true });
  expect(unserved).toEqual([]);
  expect(visibility).toMatchObject([{ node: 'n1', writes: 3 }]);
});

test('a run of an earlier release keeps its result', async () => {
  const steps = [write(1), read('n1', 1), read('n2', 1, { type: 'fail' })];
  expect((await measure(steps, {})).unserved).toEqual([]);
});

test('a node need not show the writes of a key that it redirects', async () => {
  const ofOtherShard = [write(1, 'b'), read('n2', 1, { key: 'b', ...REDIRECTED })];
  const { visibility } = await measure([
    ...ofOtherShard,
    write(1),
    read('n2', 1),
    write(2),
    read('n2', 2),
  ]);
  expect(visibility.find(({ node }) => node === 'n2')).toMatchObject({ writes: 2, unobserved: 0 });
});
