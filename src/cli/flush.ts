/** Resolves when stdout and stderr are flushed. Writes to a pipe are asynchronous. */
export async function flushOutput(): Promise<void> {
  await Promise.all(
    [process.stdout, process.stderr].map(async (stream) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      stream.write('', () => resolve());
      await promise;
    }),
  );
}

/**
 * Ignores write errors on stdout and stderr. A closed pipe (`gong check … | head`), a full disk or
 * a lost terminal must not end a run or replace its exit code.
 */
export function ignoreOutputErrors(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
}
