/** The functions that read an object. */
export const READS: readonly string[] = ['read', 'get'];

/** The functions that take no argument and return their value in the response. */
export const NULLARY_FUNCTIONS: readonly string[] = [
  ...READS,
  'dequeue',
  'pop',
  'acquire',
  'generate',
  'drain',
];

/** The conditional functions. A boolean response indicates whether the condition held. */
export const CONDITIONAL: readonly string[] = ['cas', 'delete', 'acquire'];

/** Functions that store their argument. */
export const WRITES: readonly string[] = [
  'write',
  'put',
  'add',
  'push',
  'append',
  'enqueue',
  'cas',
];
