/** A pool of jobs, kept sorted. A claim returns any job, or 0 if there is none. */
export const model = {
  name: 'own-pool',
  functions: ['submit', 'claim'],
  initial: [],
  isNondeterministic: true,
  step(jobs, { f, input }) {
    if (f === 'submit') return [{ state: [...jobs, input].sort((a, b) => a - b) }];
    if (jobs.length === 0) return [{ state: jobs, output: 0 }];
    return jobs.map((job, i) => ({ state: jobs.toSpliced(i, 1), output: job }));
  },
};

export const sample = { ops: 2000 };

export function simulate({ size = 200, random, below }) {
  const jobs = [];
  let [n, first] = [0, undefined];
  return {
    next: () =>
      random() < (jobs.length < size ? 0.8 : 0.4) ? { f: 'submit', value: ++n } : { f: 'claim' },
    apply({ f, value }) {
      if (f === 'submit') return (jobs.push(value), value);
      const [job = 0] = jobs.splice(below(jobs.length), 1);
      first ||= job;
      return job;
    },
    // A job is delivered twice.
    spoil: ({ f }) => (f === 'claim' ? first : undefined),
  };
}
