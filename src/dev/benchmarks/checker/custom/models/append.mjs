/** One key of a store of strings. */
export const model = {
  name: 'own-append',
  functions: ['get', 'put', 'append'],
  initial: '',
  step(text, { f, input }) {
    if (f === 'get') return [{ state: text, output: text }];
    return [{ state: f === 'put' ? input : text + input }];
  },
  isReadOnly: ({ f }) => f === 'get',
};

export const sample = { ops: 10_000 };

export function simulate({ keys = 10, puts = 0.1, random, below }) {
  const data = new Map();
  let n = 0;
  return {
    next(client) {
      const [key, x] = [`k${below(keys)}`, random()];
      return x < 0.5
        ? { f: 'get', key }
        : { f: x < 0.5 + puts ? 'put' : 'append', key, value: `(${client} ${n++})` };
    },
    apply({ f, key, value }) {
      if (f === 'get') return data.get(key) ?? '';
      data.set(key, f === 'put' ? value : (data.get(key) ?? '') + value);
      return value;
    },
    // An append took effect twice.
    spoil: ({ f }, text) =>
      f === 'get' && text !== '' ? text + text.slice(text.lastIndexOf('(')) : undefined,
  };
}
