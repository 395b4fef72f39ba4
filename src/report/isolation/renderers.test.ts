import { expect, test } from 'vitest';
import {
  type IsolationLevel,
  type IsolationResult,
  judgeIsolation,
} from '../../../checker/index.ts';
import {
  parseAndCheckHistory,
  toJsonLines,
  parseTransactionShorthand,
} from '../../../checker/transactions/testing/small-history.ts';
import { isolationHtml, isolationMarkdown } from './documents.ts';
import { drawCycleAsText } from './picture.ts';
import { formatIsolationResult } from './text.ts';

function writeSkew(level: IsolationLevel, key: string = 'x'): IsolationResult {
  const lines = toJsonLines(
    parseTransactionShorthand(['rx ay1', 'ry ax1'], { isConcurrent: true }),
  );
  const result = judgeIsolation(
    parseAndCheckHistory(lines.replaceAll('"x"', JSON.stringify(key))).history,
    level,
  );
  if ('message' in result) throw new Error(result.message);
  return result;
}

test.each([formatIsolationResult, isolationMarkdown, isolationHtml])(
  '%o names, draws and explains an allowed anomaly',
  (render) => {
    const shown = render(writeSkew('read-committed'));
    expect(shown).toContain('anomalies that read-committed allows: G2-item (write skew)');
    expect(shown).toMatch(/[->]rw x[-<]/);
    expect(shown).toMatch(/T\d read x .*T\d appended 1/);
  },
);

test('each undecided level is listed with its reason, also in a stored result that has none', () => {
  const kept = writeSkew('read-committed');
  const levels = {
    ...kept.levels,
    'snapshot-isolation': 'unknown',
    'strong-snapshot-isolation': 'unknown',
  } as const;
  const unknownReasons = {
    'snapshot-isolation': 'memory',
    'strong-snapshot-isolation': 'no-real-time',
  } as const;
  const text = formatIsolationResult({ ...kept, levels, unknownReasons });
  expect(text).toMatch(/undecided: snapshot-isolation\. .*memory/);
  expect(text).toMatch(/undecided: strong-snapshot-isolation\. .*real-time order/);
  expect(formatIsolationResult({ ...kept, levels })).toMatch(/undecided: .*, .* step limit/);
});

test('the text counts the edges that the result of a very long cycle omits', () => {
  const result = writeSkew('serializable');
  const sentences = Array.from({ length: 200 }, () => 'an edge');
  const anomalies = result.anomalies.map((its) => ({ ...its, sentences, omittedEdges: 800 }));
  expect(formatIsolationResult({ ...result, anomalies })).toContain(
    '… 988 more (--json has 188 of them)',
  );
});

test('isolation reports escape markup and control characters in keys', () => {
  const result = writeSkew('serializable', '<b>\n\u001B[2J');
  expect(isolationHtml(result)).not.toContain('<b>');
  expect(isolationMarkdown(result)).toContain(String.raw`read \<b>`);
  expect(formatIsolationResult(result)).not.toContain('\u001B');
});

test('a cycle is drawn from left to right, and downwards when it is too wide', () => {
  const edges = [
    { from: 0, type: 'read-write', key: 'x' },
    { from: 1, type: 'write-read', key: 'y' },
  ] as const;
  expect(drawCycleAsText(edges, 80)).toEqual([
    'T1 --rw x--> T2',
    '^            |',
    '+----wr y----+',
  ]);
  expect(drawCycleAsText(edges, 10)).toEqual([
    '+-> T1',
    '|   | rw x',
    '|   v',
    '|   T2',
    '|   | wr y',
    '+---+',
  ]);
});
