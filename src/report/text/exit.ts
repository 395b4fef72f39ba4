/** The name of each exit code. The names also appear in JSON output. */
const EXIT_CODE_NAMES: Readonly<Record<number, string>> = {
  0: 'pass',
  1: 'violation',
  2: 'unknown',
  3: 'threshold broken',
  4: 'regression',
  5: 'proved nothing',
  6: 'node crashed',
  64: 'usage',
  70: 'a bug in Gong',
  75: 'infrastructure',
  130: 'interrupted',
  143: 'terminated',
};

export function exitCodeName(exit: number): string {
  return EXIT_CODE_NAMES[exit] ?? `exit ${exit}`;
}
