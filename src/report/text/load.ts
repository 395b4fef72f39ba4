import { formatPercent } from '../../lib/text.ts';
import { formatDuration } from '../../lib/duration.ts';
import { countUnsent, type LoadReport } from '../../analysis/statistics/load.ts';

/** Above this CPU share, the load generator is the bottleneck. */
const CPU_SHARE_LIMIT = 0.9;
const BUSY_SHARE_LIMIT = 0.9;
/** A smaller shortfall counts as reaching the requested rate. */
const SHORTFALL_SHARE = 0.01;

/** Describes the generated load and any shortfall from the requested rate. */
export function describeLoad(load: LoadReport): string[] {
  const { askedPerSecond, startedPerSecond, lateNs, generatorCpuShare } = load;
  const late =
    askedPerSecond === null
      ? ''
      : `, start delay p50 ${formatDuration(lateNs.p50)}, max ${formatDuration(lateNs.max)}`;
  const isSaturated = generatorCpuShare >= CPU_SHARE_LIMIT;
  return [
    `load  ${perSecond(startedPerSecond)} started${late}; the generator used ` +
      `${formatPercent(generatorCpuShare, 0)} of a core`,
    ...(isFallingShort(load) ? [describeShortfall(load)] : []),
    ...(isSaturated
      ? ['  the load generator was the bottleneck: latencies include its own queueing']
      : []),
  ];
}

function isFallingShort(load: LoadReport): boolean {
  return load.due !== null && countUnsent(load) > load.due * SHORTFALL_SHARE;
}

function describeShortfall(load: LoadReport): string {
  const { askedPerSecond, startedPerSecond, neverStarted, clientsBusyShare, concurrency } = load;
  const clients =
    clientsBusyShare >= BUSY_SHARE_LIMIT
      ? `all clients were busy (${formatPercent(clientsBusyShare, 0)} of the time), so a higher ` +
        `--concurrency (now ${concurrency}) may help if the store has spare capacity`
      : `the clients were busy ${formatPercent(clientsBusyShare, 0)} of the time`;
  return (
    `  requested ${perSecond(askedPerSecond ?? 0)}, started ${perSecond(startedPerSecond)}: ` +
    `${clients}; ${neverStarted} scheduled operations never started and are missing from the ` +
    'latencies'
  );
}

function perSecond(rate: number): string {
  return rate < 10 ? `${Number(rate.toPrecision(2))}/s` : `${Math.round(rate)}/s`;
}
