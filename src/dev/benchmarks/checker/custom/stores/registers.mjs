/** Strictly serializable transactions on registers, with unique writes. */
export function simulate({ keys = 1000, steps = 4, random, below }) {
  const data = Array(keys).fill(null);
  let n = 0;
  return {
    next: () => ({
      f: 'txn',
      value: Array.from({ length: steps }, () =>
        random() < 0.5 ? ['r', below(keys), null] : ['w', below(keys), ++n],
      ),
    }),
    apply: ({ value }) =>
      value.map(([f, key, written]) => [f, key, f === 'r' ? data[key] : (data[key] = written)]),
  };
}
