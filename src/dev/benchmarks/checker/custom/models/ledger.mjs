/** 1,000 accounts. A move returns whether the source had enough. */
export const model = {
  name: 'own-ledger',
  functions: ['balance', 'move'],
  initial: Array(1000).fill(100),
  step(balances, { f, input }) {
    if (f === 'balance') return [{ state: balances, output: balances[input] }];
    const { source, target, amount } = input;
    if (balances[source] < amount) return [{ state: balances, output: false }];
    const next = [...balances];
    next[source] -= amount;
    next[target] += amount;
    return [{ state: next, output: true }];
  },
  isReadOnly: ({ f }) => f === 'balance',
};

export const sample = { ops: 3000 };

export function simulate({ random, below }) {
  const balances = Array(1000).fill(100);
  return {
    next() {
      const from = below(1000);
      if (random() < 0.5) return { f: 'balance', value: from };
      return {
        f: 'move',
        value: { source: from, target: (from + 1 + below(999)) % 1000, amount: 1 + below(50) },
      };
    },
    apply({ f, value }) {
      if (f === 'balance') return balances[value];
      if (balances[value.source] < value.amount) return false;
      balances[value.source] -= value.amount;
      balances[value.target] += value.amount;
      return true;
    },
    spoil: ({ f }) => (f === 'balance' ? -1 : undefined),
  };
}
