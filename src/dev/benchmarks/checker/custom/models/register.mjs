/** A register, as a user would write it. */
export const model = {
  name: 'own-register',
  functions: ['read', 'write'],
  initial: 0,
  step: (value, { f, input }) => [
    f === 'read' ? { state: value, output: value || null } : { state: input },
  ],
  isReadOnly: ({ f }) => f === 'read',
};

export const sample = { ops: 3000 };

export function simulate({ keys = 1, random, below }) {
  const data = new Map();
  let n = 0;
  return {
    next: () =>
      random() < 0.5
        ? { f: 'read', key: `k${below(keys)}` }
        : { f: 'write', key: `k${below(keys)}`, value: ++n },
    apply: ({ f, key, value }) =>
      f === 'read' ? (data.get(key) ?? null) : (data.set(key, value), value),
    spoil: ({ f }) => (f === 'read' ? -1 : undefined),
  };
}
