import type { CliRegressionCase } from './recorded-cases.ts';

function formatTxnEventLine(type: string, process: number, value: readonly unknown[]): string {
  return `${JSON.stringify({ type, process, f: 'txn', value })}\n`;
}

/** Builds two overlapping transactions with many appends each, and a write skew between them. */
function buildHugeTransactions(appends: number): string {
  const stepsOf = (own: string, other: string, seen: unknown): readonly unknown[] => [
    ['r', other, seen],
    ...Array.from({ length: appends }, (_, i) => ['append', own, i]),
  ];
  return [
    formatTxnEventLine('invoke', 0, stepsOf('a', 'b', null)),
    formatTxnEventLine('invoke', 1, stepsOf('b', 'a', null)),
    formatTxnEventLine('ok', 0, stepsOf('a', 'b', [])),
    formatTxnEventLine('ok', 1, stepsOf('b', 'a', [])),
  ].join('');
}

/**
 * Builds a chain in which each transaction reads its predecessor's write, and the last one misses
 * the first one's.
 */
function buildTransactionChain(length: number): string {
  const steps = Array.from({ length }, (_, i) => [
    ...(i === 0 ? [['w', 'first', 1]] : [['r', 'chain', i]]),
    ['w', 'chain', i + 1],
    ...(i === length - 1 ? [['r', 'first', null]] : []),
  ]);
  return ['invoke', 'ok']
    .flatMap((type) => steps.map((its, i) => formatTxnEventLine(type, i, its)))
    .join('');
}

/**
 * Builds inputs that are large enough to overflow the stack or exceed the budget of a naive
 * checker.
 */
export function buildLargeHistories(): readonly CliRegressionCase[] {
  return [
    {
      claim: 'a proof may be thousands of steps deep',
      command: 'check FILE --isolation serializable',
      exit: 1,
      expected: /G-single/,
      shared: ['isolation/deep-proof.jsonl.gz'],
      own: { 'history.jsonl': buildTransactionChain(20_000) },
    },
    {
      claim: 'deeply nested tags are refused',
      command: 'check FILE',
      exit: 64,
      shared: ['isolation/deep-tags.edn'],
      own: {
        'history.edn': `{:type :invoke, :process 0, :value [[:append 1 1]], :note ${'#_ #t '.repeat(50_000)}1}\n`,
      },
    },
    {
      claim: 'transactions may have 100,000 appends',
      command: 'check FILE --isolation serializable',
      exit: 1,
      expected: /write skew/,
      shared: ['isolation/huge-list-txns.jsonl.gz'],
      own: { 'history.jsonl': buildHugeTransactions(100_000) },
    },
  ];
}
