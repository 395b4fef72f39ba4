import type { OwnModel } from '../../index.ts';

/** An account that cannot be overdrawn: `withdraw` returns whether the balance was sufficient. */
export const model: OwnModel<number> = {
  name: 'bank-account',
  about: 'deposit, withdraw (true or false), balance',
  functions: ['deposit', 'withdraw', 'balance'],
  initial: 0,
  step(balance, { f, input }) {
    const amount = Number(input);
    switch (f) {
      case 'deposit':
        return [{ state: balance + amount }];
      case 'withdraw':
        return balance >= amount
          ? [{ state: balance - amount, output: true }]
          : [{ state: balance, output: false }];
      default:
        return [{ state: balance, output: balance }];
    }
  },
  isReadOnly: ({ f }) => f === 'balance',
  commutes: (a, b) => a.f === 'deposit' && b.f === 'deposit',
  describe: (balance) => `a balance of ${balance}`,
};
