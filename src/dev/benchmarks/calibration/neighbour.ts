// Simulates a noisy neighbour: uses one core half of the time, in bursts of up to a second.
const BURST_MS_MAX = 1000;

function runCpuBurst(): void {
  const endMs = performance.now() + Math.random() * BURST_MS_MAX;
  let nowMs = performance.now();
  while (nowMs < endMs) nowMs = performance.now();
  setTimeout(runCpuBurst, Math.random() * BURST_MS_MAX);
}

process.stdin.on('close', () => process.exit(0));
process.stdin.resume();
runCpuBurst();
