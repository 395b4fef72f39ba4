const select = (operations, name, ...outcomes) =>
  operations.filter(({ f, outcome }) => f === name && outcomes.includes(outcome));

export const workload = {
  operations: { pay: () => 0 },
  finalRead: 'read',
  invariants: {
    kept: ({ operations, final }) =>
      select(operations, 'pay', 'ok').every(({ input }) => final.includes(input)),
    justified: ({ operations, final }) =>
      final.every(
        (id) =>
          final.filter((each) => each === id).length <=
          select(operations, 'pay', 'ok', 'info').filter(({ input }) => input === id).length,
      ),
    current: ({ operations }) =>
      select(operations, 'read', 'ok').every(
        ({ start, output }) =>
          output.every((id) => operations.some(({ input }) => input === id)) &&
          select(operations, 'pay', 'ok').every(
            ({ end, input }) => end > start || output.includes(input),
          ),
      ),
  },
};
