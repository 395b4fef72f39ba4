/** Node.js prints the source line, a caret, the thrown value, and then this line. */
const NODE_TRAILER = /^Node\.js v\d/;
const CARET = /^\s*\^+\s*$/;
/** Go prints this line, and then the stack of every goroutine. */
export const GO_PANIC: RegExp = /^(panic|fatal error): /;
export const GO_FRAME: RegExp = /\.go:\d+|^goroutine \d+/;
/** Rust prints the message on the following line. */
const RUST_PANIC = /panicked at .*:$/;
const FATAL = /\b(fatal|panic|panicked)\b|\bassert(ion)?\b.*\bfail|^Exception in thread|what\(\):/i;
/** Lines that runtimes and shells print after the cause. */
const TRAILER =
  /^(Aborted|exit status \d+|note: run with|stack backtrace:|\s*\.\.\. \d+ more|\s*[\]}]\s*$)/;

/** Picks the cause of a crash from the last lines of a node's log, without stack frames. */
export function findFatalLine(lines: readonly string[]): string | undefined {
  if (NODE_TRAILER.test(lines.at(-1) ?? '')) {
    const caret = lines.findLastIndex((line) => CARET.test(line));
    const thrown = lines.slice(caret + 1, -1);
    return (thrown.find((line) => /^\S*(Error|Exception)\b/.test(line)) ?? thrown[0])?.trim();
  }
  const fatal = lines.findLastIndex((line) => FATAL.test(line) && !GO_FRAME.test(line));
  const line = lines[fatal];
  if (line === undefined) return lines.findLast((each) => !TRAILER.test(each))?.trim();
  return (RUST_PANIC.test(line) ? (lines[fatal + 1] ?? line) : line).trim();
}
