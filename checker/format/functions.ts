/** Functions that read an object. */
export const READS: readonly string[] = ['read', 'get'];

/** Functions without an argument: their value comes with the response. */
export const ANSWERS: readonly string[] = [
  ...READS,
  'dequeue',
  'pop',
  'acquire',
  'generate',
  'drain',
];

/** Conditional functions. A response of true or false says whether the condition held. */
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
