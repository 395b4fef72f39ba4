import { describe, expect, test } from 'vitest';
import { DAMAGED_COUNT } from '../../contracts/damaged-results.ts';
import { exitCodeOfVerdict } from '../../results/verdict-exit.ts';
import { checkText, formatEdn, summarizeVerdict } from './testing/check-text.ts';

/**
 * Each step takes 1 s: `NODE F[:KEY] INPUT RESULT`, where the result may be `fail` or `info`. The
 * step `final` starts the final reads of n0 and n1. Each node has one client.
 */
function check(model: string, ...steps: readonly string[]) {
  const processes = new Map([
    ['n0', 0],
    ['n1', 1],
  ]);
  const events = steps.flatMap((step, i): object[] => {
    const time = i * 1e9;
    if (step === 'final')
      return [{ time, type: 'info', process: 'nemesis', f: 'final-reads', value: ['n0', 'n1'] }];
    const [node = '', name = '', input = 'null', result = input] = step.split(' ');
    const [f, key] = name.split(':');
    const process = processes.get(node) ?? 0;
    const type = ['fail', 'info'].includes(result) ? result : 'ok';
    if (type === 'info') processes.set(node, process + 2);
    const head = { process, f, key, node };
    return [
      { time, type: 'invoke', ...head, value: JSON.parse(input) },
      { time: time + 0.5e9, type, ...head, value: JSON.parse(type === 'ok' ? result : input) },
    ];
  });
  const lines = events.map((event, index) => `${JSON.stringify({ index, ...event })}\n`);
  return checkText(lines.join(''), model);
}

async function summarize(model: string, history: string) {
  return summarizeVerdict(await check(model, ...history.split('; ')));
}

const finalReads = (n0: string, n1 = n0) => `final; n0 read null ${n0}; n1 read null ${n1}`;

describe('a set', () => {
  test.each([
    [true, `n0 add 1; n1 read null []; ${finalReads('[1]')}`],
    [true, `n0 add 1; n0 add 2 info; ${finalReads('[1]', '[2,1]')}`],
    [true, `n0 add 1; n0 add 2 fail; n1 read null null; ${finalReads('[1]')}`],
    [true, `n0 add 1; n1 add 1; ${finalReads('[1,1]', '[1]')}`],
    [true, 'n0 add 1; final; n0 read null info; n0 read null [1]; n1 read null [1]'],
    ['missing-element', `n0 add 1; n0 add 2 info; ${finalReads('[1,2]', '[1]')}; n0 read null [1]`],
    // Maelstrom passes this history, because the last read has the element.
    ['missing-element', `n1 add 1; ${finalReads('[]', '[1]')}`],
    [
      'missing-element',
      `n0 add 1; n0 add 2 info; n0 read null [1,2]; ${finalReads('[1,2]', '[1]')}`,
    ],
    ['lost-element', `n0 add 1; n0 read null [1]; ${finalReads('[]')}`],
    ['unsent-value', `n0 add 1; n0 read null [1,"1"]; ${finalReads('[1]')}`],
    ['unsent-value', `n0 read null [1]; n0 add 1; ${finalReads('[1]')}`],
    ['failed-update', `n0 add 1; n0 add 2 fail; ${finalReads('[1,2]')}`],
    ['repeated-element', `n0 add 1; ${finalReads('[1]', '[1,1]')}`],
    ['missing-element', `n0 add 1; ${finalReads('info', '[1]')}; n0 read null []`],
    ['unknown', `n0 add 1; ${finalReads('[1]', 'info')}`],
    ['unknown', `n0 add 1; ${finalReads('[1]', 'fail')}`],
    ['unknown', 'n0 add 1; final; n0 read null [1]'],
    ['unknown', 'n0 add 1; n1 read null []'],
    ['unknown', `n0 add 1 info; ${finalReads('[]')}`],
    ['unknown', `n0 add:a 1; n0 add:b 1; final; n0 read:a null [1]; n1 read:a null [1]`],
  ])('is %s after %s', async (expected, history) => {
    expect(await summarize('eventual-set', history)).toBe(expected);
  });

  test('measures each element from its first proof to the last read that misses it', async () => {
    const steps = `n0 add 1; n1 read null []; n1 read null []; n0 add 2; n0 add 3; ${finalReads('[1,2,3]')}`;
    const { eventual } = await check('g-set', ...steps.split('; '));
    expect(eventual?.times).toEqual({ p50Ns: 0, p99Ns: 1.5e9, maxNs: 1.5e9 });
    expect(eventual?.caveat).toBe('n0 served no read before the wait');
  });
});

describe('a counter', () => {
  test.each([
    [true, `n0 add 2; n1 add 3; n0 read null 3; n0 read null 0; ${finalReads('5')}`],
    [true, `n0 add 2; n1 add -3 info; n0 read null -3; ${finalReads('2')}`],
    ['excess-sum', `n0 add 2; n1 add 3; n0 read null 77; ${finalReads('5')}`],
    ['excess-sum', `n0 add 2; n0 read null 5; n1 add 3; ${finalReads('5')}`],
    ['unsent-value', `n0 add 2; n1 add 3; n0 read null 4; ${finalReads('5')}`],
    ['unsent-value', `n0 add 2; n1 add -3; n0 read null -4; ${finalReads('-1')}`],
    ['failed-update', `n0 add 2; n1 add -3 fail; n0 read null -1; ${finalReads('2')}`],
    ['excess-sum', `n0 add 2; n0 read null 5; n1 add 3 fail; ${finalReads('2')}`],
    [true, `n0 add 2; n1 add 10 info; n1 add -3 info; ${finalReads('9', '-1')}`],
    ['wrong-sum', `n0 add 2; n1 add 10 info; n1 add -3 info; ${finalReads('9', '3')}`],
    ['wrong-sum', `n0 add 2; n1 add 10 info; ${finalReads('2', '3')}`],
    ['missing-sum', `n0 add 2; n1 incr 3 5; ${finalReads('5', '3')}`],
    ['unsent-value', `n0 add 2; n0 read null ${DAMAGED_COUNT}; ${finalReads('2')}`],
    ['unsent-value', `n0 add 2; ${finalReads(`${DAMAGED_COUNT}`)}`],
    ['excess-sum', `n0 add 2; n1 add 1 info; ${finalReads('4')}`],
    ['failed-update', `n0 add 2; n1 add 1 fail; ${finalReads('3')}`],
    ['unknown', `n0 add 2; ${finalReads('2', 'fail')}`],
    ['unknown', `n0 add 0; n0 add 2 info; ${finalReads('0')}`],
  ])('is %s after %s', async (expected, history) => {
    expect(await summarize('eventual-counter', history)).toBe(expected);
  });

  test('has a convergence time only without decrements', async () => {
    const measure = async (amount: number) => {
      const steps = `n0 add 2; n0 add ${amount}; n1 read null 2; ${finalReads(`${2 + amount}`)}`;
      return (await check('g-counter', ...steps.split('; '))).eventual?.times?.maxNs;
    };
    expect([await measure(1), await measure(-1)]).toEqual([0.5e9, undefined]);
  });

  test('is undecided if the unknown updates have too many sums', async () => {
    const unknown = Array.from({ length: 20 }, (_, i) => `n1 add ${3 * 2 ** i} info; `).join('');
    expect(await summarize('pn-counter', `n0 add 1; ${unknown}${finalReads('2')}`)).toBe('unknown');
  });

  test('bounds an earlier read even if the updates have too many sums', async () => {
    const adds = Array.from({ length: 20 }, (_, i) => `n1 add ${3 * 2 ** i}; `).join('');
    const sum = 3 * (2 ** 20 - 1);
    const afterRead = (value: number) =>
      summarize('g-counter', `${adds}n0 read null ${value}; ${finalReads(`${sum}`)}`);
    expect([await afterRead(sum - 3), await afterRead(sum + 1)]).toEqual([true, 'excess-sum']);
  });
});

describe('a log', () => {
  const SENDS = 'n0 send:k 1 10; n0 send:k 2 20; n0 send:k 3 30';
  const poll = (from: number, records: string, node = 'n0') =>
    `${node} poll {"k":${from}} {${records && `"k":[${records}]`}}`;
  const ALL = poll(0, '[10,1],[20,2],[30,3]');

  test.each([
    [true, `${SENDS}; ${poll(0, '')}; ${poll(0, '[10,1]')}; ${poll(11, '[20,2],[30,3]')}`],
    [true, `${SENDS}; ${ALL}; final; ${poll(0, '[30,3]')}; ${poll(0, '', 'n1')}`],
    [true, `${SENDS}; n1 send:k 4 5; n1 send:k 5 info; final; ${poll(0, '[5,4]', 'n1')}; ${ALL}`],
    ['offset-conflict', `${SENDS}; n1 send:k 4 30; ${ALL}; ${poll(30, '[30,4]')}`],
    ['duplicate-message', `${SENDS}; ${poll(0, '[10,1],[20,2],[30,3],[31,3]')}`],
    [true, `${SENDS}; n0 send:k 3 31; ${poll(0, '[10,1],[20,2],[30,3],[31,3]')}`],
    ['unseen-message', `${SENDS}; n0 send:k 3 31; ${ALL}`],
    ['unsent-value', `${SENDS}; ${poll(0, '[10,1],[20,2],[30,3],[31,9]')}`],
    ['unsent-value', `${SENDS}; ${ALL}; n0 poll {} {"other":[[0,1]]}`],
    ['failed-update', `${SENDS}; n0 send:k 4 fail; ${ALL}; ${poll(31, '[40,4]')}`],
    ['poll-skip', `${SENDS}; ${ALL}; ${poll(0, '[10,1],[30,3]')}`],
    ['poll-skip', `${SENDS}; ${ALL}; ${poll(11, '[30,3]')}`],
    ['nonmonotonic-poll', `${SENDS}; ${ALL}; ${poll(0, '[20,2],[10,1]')}`],
    ['nonmonotonic-poll', `${SENDS}; ${ALL}; ${poll(21, '[20,2]')}`],
    ['nonmonotonic-send', `n0 send:k 2 20; n0 send:k 1 10; ${poll(0, '[10,1],[20,2]')}`],
    ['lost-message', `${SENDS}; final; ${poll(0, '[20,2],[30,3]')}; ${poll(0, '', 'n1')}`],
    [
      'unseen-message',
      `${SENDS}; final; ${poll(0, '[10,1],[20,2]')}; ${poll(21, '')}; ${poll(0, '', 'n1')}`,
    ],
    // The final polls are incomplete: on one node, or because a response had no room for the key.
    ['unknown', `${SENDS}; final; ${poll(0, '')}; ${poll(0, '[10,1]', 'n1')}`],
    [
      'unknown',
      `${SENDS}; n0 send:j 4 0; final; n0 poll {"j":0,"k":0} {"j":[[0,4]]}; ${poll(0, '', 'n1')}`,
    ],
    ['unknown', `${SENDS}; final; ${poll(0, '')}; n1 poll {"k":0} info`],
    ['unknown', `${SENDS}; ${ALL}; final`],
  ])('is %s after %s', async (expected, history) => {
    const end = history.includes('final') ? '' : `; final; ${poll(0, '')}; ${poll(0, '', 'n1')}`;
    expect(await summarize('kafka', history + end)).toBe(expected);
  });

  test('passes if one node has every message, but names the node that lacks some', async () => {
    const steps = `${SENDS}; final; ${ALL}; ${poll(0, '', 'n1')}`.split('; ');
    const { valid, eventual } = await check('kafka', ...steps);
    expect([valid, eventual?.caveat]).toEqual([true, expect.stringContaining('polls of n1 did')]);
  });
});

test.each(['g-set', 'g-counter', 'kafka'])(
  'a history of %s without a successful operation proves nothing',
  async (model) => {
    const update = model === 'kafka' ? 'send:k' : 'add';
    const verdicts = [
      await checkText('', model),
      await check(model, `n0 ${update} 1 info`, `n1 ${update} 2 fail`),
    ];
    expect(verdicts.map((verdict) => exitCodeOfVerdict(verdict))).toEqual([5, 5]);
  },
);

test.each([
  ['g-set', 'n0 add 7; n1 read null []; n0 read null [7]'],
  ['g-counter', 'n0 add 7; n1 read null 0; n0 read null 7'],
  ['kafka', 'n0 send:k 7 0; n1 poll {"k":0} {}; n0 poll {"k":0} {"k":[[0,7]]}'],
])('an update of %s that has not reached a node has no convergence time', async (model, steps) => {
  const { eventual } = await check(model, ...steps.split('; '));
  expect(eventual?.caveat).toBe('an update was still missing at the last read on n1, after 500 ms');
});

describe("Jepsen's final reads", () => {
  const add = (value: string) => [`0 invoke add ${value}`, `0 ok add ${value}`];
  const read = (process: number, end: string, flag = ' :final? true', value = 'nil') => [
    `${process} invoke read ${value}${flag}`,
    `${process} ${end}${flag}`,
  ];
  const readKey = (process: number, key: number, set: string) =>
    read(process, `ok read [${key} ${set}]`, ' :final? true', `[${key} nil]`);

  test.each([
    ['missing-sum', 'g-counter', [...add('3'), ...read(1, 'ok read 0')]],
    // An update follows the flagged read.
    ['unknown', 'g-counter', [...add('3'), ...read(1, 'ok read 3'), ...add('4')]],
    ['unknown', 'g-set', [...add('3'), ...read(0, 'ok read [3]'), ...read(1, 'fail read nil')]],
    [
      'unknown',
      'g-set',
      [...add('3'), 10, ...read(1, 'fail read nil', ''), ...read(0, 'ok read [3]', '')],
    ],
    [
      true,
      'g-set',
      [...add('3'), ...read(1, 'fail read nil', ''), 10, ...read(0, 'ok read [3]', '')],
    ],
    [true, 'g-set', [...add('3'), ...read(1, 'fail read nil'), ...read(1, 'ok read [3]')]],
    [
      true,
      'g-set',
      [...add('[1 5]'), ...readKey(1, 1, '#{5}'), ...add('[2 6]'), ...readKey(2, 2, '#{6}')],
    ],
    ['lost-element', 'g-set', [...add('[1 5]'), ...readKey(1, 1, '#{}'), ...add('[2 6]')]],
    ['unknown', 'g-set', [...add('[1 5]'), ...add('[2 6]'), ...readKey(1, 1, '#{5}')]],
    [true, 'g-set', [...add('[1 5]'), ...read(1, 'ok read #{[1 5]}')]],
  ])('give %s (%#)', async (expected, model, entries) => {
    expect(summarizeVerdict(await checkText(formatEdn(entries), model))).toBe(expected);
  });

  test('keep their flag in JSON, and in merged logs', async () => {
    const json = [
      { type: 'invoke', process: 0, f: 'add', value: 3, time: 1 },
      { type: 'ok', process: 0, f: 'add', value: 3, time: 2 },
      { type: 'invoke', process: 0, f: 'read', value: null, time: 3, 'final?': true },
      { type: 'ok', process: 0, f: 'read', value: [], time: 4, 'final?': true },
    ];
    const logs = [formatEdn([1, ...read(1, 'ok read []')]), formatEdn(add('3'))];
    for (const text of [JSON.stringify(json), logs])
      expect(summarizeVerdict(await checkText(text, 'g-set'))).toBe('lost-element');
  });
});

describe("Maelstrom's history", () => {
  const FINAL = ', :final? true';
  const toEdn = (waitSeconds: number, last: string, nemesis = 'stop-partition', flag = '') =>
    [
      [0, 'invoke', 0, 'broadcast', '0'],
      [1, 'ok', 0, 'broadcast', '0'],
      [1, 'invoke', 1, 'read', 'nil'],
      [1, 'ok', 1, 'read', 'nil'],
      [2, 'info', ':nemesis', nemesis, 'nil'],
      [2 + waitSeconds, 'invoke', 0, 'read', `nil${flag}`],
      [2 + waitSeconds, 'invoke', 1, 'read', `nil${flag}`],
      [3 + waitSeconds, 'ok', 1, 'read', `${last}${flag}`],
      [3 + waitSeconds, 'ok', 0, 'read', `[0]${flag}`],
    ]
      .map(([seconds, type, process, f, value], index) => {
        const head = `:index ${index}, :time ${Number(seconds) * 1e9}, :type :${type}`;
        return `{${head}, :process ${process}, :f :${f}, :value ${value}}\n`;
      })
      .join('');

  test.each([
    [true, toEdn(10, '[0]')],
    [true, toEdn(10, '#{0}')],
    [false, toEdn(10, '[]')],
    [false, toEdn(10, 'nil')],
    ['unknown', toEdn(9, '[]')],
    ['unknown', toEdn(10, '[]', 'start-partition')],
    [true, toEdn(1, '[0]', 'stop-partition', FINAL)],
    [false, toEdn(1, '[]', 'stop-partition', FINAL)],
    [false, toEdn(1, '[]', 'stop-partition', FINAL).replaceAll(/:time \d+, /g, '')],
    [false, `[${toEdn(1, '[]', 'stop-partition', FINAL).replaceAll('\n', ' ')}]`],
    ['unknown', toEdn(1, '[]', 'stop-partition', ', :final? false')],
    ['unknown', toEdn(1, '[]', 'start-partition', FINAL)],
  ])('has the verdict %s (%#)', async (valid, text) => {
    expect(await checkText(text, 'broadcast')).toMatchObject({ valid, model: 'eventual-set' });
  });

  test('has final reads after a shorter wait, if the user says so', async () => {
    const verdict = await checkText(toEdn(3, '[]'), 'broadcast', { convergenceWaitNs: 3e9 });
    expect(verdict.valid).toBe(false);
  });

  test('keeps its verdict without a model, and gets a hint', async () => {
    const text = toEdn(10, '[0]')
      .replaceAll(':broadcast', ':add')
      .replace('ok, :process 1, :f :read, :value nil', 'ok, :process 1, :f :read, :value []');
    expect(await checkText(text, undefined)).toMatchObject({
      valid: false,
      remarks: expect.arrayContaining([expect.stringContaining('--model eventual-set')]),
    });
  });

  test('is refused by the model of another object', async () => {
    await expect(checkText(toEdn(10, '[0]'), 'kafka')).rejects.toMatchObject({ code: 'GONG-E104' });
  });
});
