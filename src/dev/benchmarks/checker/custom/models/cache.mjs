/** A cache of four entries. When it is full, a new entry evicts any other. */
export const model = {
  name: 'own-cache',
  functions: ['lookup', 'store'],
  initial: {},
  isNondeterministic: true,
  step(entries, { f, input: { name, data } }) {
    if (f === 'lookup') return [{ state: entries, output: entries[name] ?? 0 }];
    const names = Object.keys(entries);
    if (name in entries || names.length < 4) return [{ state: { ...entries, [name]: data } }];
    return names.map((victim) => {
      const { [victim]: _, ...rest } = entries;
      return { state: { ...rest, [name]: data } };
    });
  },
  isReadOnly: ({ f }) => f === 'lookup',
};

export const sample = { ops: 2000, clients: 4 };

export function simulate({ keys = 8, random, below }) {
  const data = new Map();
  let n = 0;
  return {
    next: () =>
      random() < 0.7
        ? { f: 'lookup', value: { name: `key${below(keys)}` } }
        : { f: 'store', value: { name: `key${below(keys)}`, data: ++n } },
    apply({ f, value }) {
      if (f === 'lookup') return data.get(value.name) ?? 0;
      if (!data.has(value.name) && data.size === 4) data.delete([...data.keys()][below(4)]);
      data.set(value.name, value.data);
      return true;
    },
    spoil: ({ f }) => (f === 'lookup' ? -1 : undefined),
  };
}
