// Simulates a noisy neighbour: uses one core half of the time, in bursts of up to a second.
const STRETCH_MS = 1000;

function work(): void {
  const endMs = performance.now() + Math.random() * STRETCH_MS;
  let nowMs = performance.now();
  while (nowMs < endMs) nowMs = performance.now();
  setTimeout(work, Math.random() * STRETCH_MS);
}

process.stdin.on('close', () => process.exit(0));
process.stdin.resume();
work();
