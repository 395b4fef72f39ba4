export const model = {
  name: 'own-list',
  functions: ['add', 'read'],
  initial: [],
  step: (state, { f, input }) => [
    f === 'add' ? { state: [...state, input] } : { state, output: state },
  ],
};
