/** At most 16 timers, sorted by their due times. `fire` removes and returns the earliest one. */
export const model = {
  name: 'own-timers',
  functions: ['set', 'clear', 'fire', 'peek'],
  initial: [],
  step(timers, { f, input }) {
    if (f === 'peek') return [{ state: timers, output: timers[0] ?? 0 }];
    if (f === 'fire') return [{ state: timers.slice(1), output: timers[0] ?? 0 }];
    if (f === 'clear')
      return [{ state: timers.filter((due) => due !== input), output: timers.includes(input) }];
    if (timers.length === 16) return [{ state: timers, output: false }];
    return [{ state: [...timers, input].sort((a, b) => a - b), output: true }];
  },
  isReadOnly: ({ f }) => f === 'peek',
};

export function simulate({ random, below }) {
  const [timers, fired] = [new Set(), []];
  let n = 0;
  return {
    next() {
      const choice = random();
      // The last digits make each due time unique.
      if (choice < 0.35) return { f: 'set', value: 1000 * (++n + below(20)) + (n % 1000) };
      if (choice < 0.45) return { f: 'clear', value: [...timers][below(timers.size)] ?? 0 };
      return { f: choice < 0.75 ? 'fire' : 'peek' };
    },
    apply({ f, value }) {
      if (f === 'set') return timers.size < 16 && timers.add(value).has(value);
      if (f === 'clear') return timers.delete(value);
      const earliest = timers.size === 0 ? 0 : Math.min(...timers);
      if (f === 'fire' && timers.delete(earliest)) fired.push(earliest);
      return earliest;
    },
    // A timer fires twice.
    spoil: ({ f }) => (f === 'fire' ? fired.at(-5) : undefined),
  };
}
