const listAdded = (operations) =>
  operations.filter(({ f, outcome }) => f === 'add' && outcome === 'ok');

export const workload = {
  operations: { add: () => 0 },
  finalRead: 'read',
  invariants: {
    kept: ({ operations, final }) =>
      listAdded(operations).every(({ input }) => final.includes(input)),
    visible: ({ operations }) =>
      operations
        .filter(({ f, outcome }) => f === 'read' && outcome === 'ok')
        .every(({ start, output }) =>
          listAdded(operations).every(({ end, input }) => end > start || output.includes(input)),
        ),
    // Only a weakened history breaks this invariant.
    answered: ({ operations }) => operations.every(({ outcome }) => outcome === 'ok'),
  },
};
