/** A whole store. Every change raises its revision, and every response reports it. */
export const model = {
  name: 'own-revisions',
  functions: ['lookup', 'store', 'erase', 'update'],
  initial: { revision: 1, entries: {} },
  step(state, { f, input }) {
    const { data, modified } = state.entries[input.name] ?? { data: 0, modified: 0 };
    if (f === 'lookup') return [{ state, output: { data, modified, revision: state.revision } }];
    const changed = f === 'store' || (f === 'erase' ? modified > 0 : modified === input.modified);
    if (!changed) return [{ state, output: { changed, revision: state.revision } }];
    const revision = state.revision + 1;
    const entries = { ...state.entries };
    if (f === 'erase') delete entries[input.name];
    else entries[input.name] = { data: input.data, modified: revision };
    return [{ state: { revision, entries }, output: { changed, revision } }];
  },
  isReadOnly: ({ f }) => f === 'lookup',
};

export const sample = { ops: 3000 };

export function simulate({ keys = 10, random, below }) {
  const data = new Map();
  let [revision, n] = [1, 0];
  return {
    next() {
      const [name, x] = [`key${below(keys)}`, random()];
      if (x < 0.45) return { f: 'lookup', value: { name } };
      if (x < 0.75) return { f: 'store', value: { name, data: ++n } };
      if (x < 0.8) return { f: 'erase', value: { name } };
      return { f: 'update', value: { name, data: ++n, modified: data.get(name)?.modified ?? 0 } };
    },
    apply({ f, value }) {
      const old = data.get(value.name) ?? { data: 0, modified: 0 };
      if (f === 'lookup') return { ...old, revision };
      const changed =
        f === 'store' || (f === 'erase' ? old.modified > 0 : old.modified === value.modified);
      if (changed) revision++;
      if (changed && f === 'erase') data.delete(value.name);
      else if (changed) data.set(value.name, { data: value.data, modified: revision });
      return { changed, revision };
    },
    // The revision went back.
    spoil: ({ f }, result) =>
      f === 'lookup' && revision > 100 ? { ...result, revision: revision - 100 } : undefined,
  };
}
