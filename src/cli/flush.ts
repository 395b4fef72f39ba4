/** Resolves when stdout and stderr are flushed. Writes to a pipe are asynchronous. */
export async function flushOutput(): Promise<void> {
  const streams = [process.stdout, process.stderr];
  await Promise.all(streams.map((stream) => new Promise((resolve) => stream.write('', resolve))));
}

/**
 * Ignores write errors on stdout and stderr. A closed pipe (`gong check … | head`), a full disk or
 * a lost terminal must not end a run or replace its exit code.
 */
export function ignoreOutputErrors(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
}
