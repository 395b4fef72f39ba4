import { formatDuration } from '../../lib/duration.ts';
import type { ChartAxis } from './chart-data.ts';

/** Maps the values of an axis to the range from 0 to 1. */
export interface Scale {
  readonly ticks: readonly number[];
  position(value: number): number;
}

/** @param tickCountMax - the number of tick labels that fit on the axis */
export function createScale(axis: ChartAxis, data: readonly number[], tickCountMax: number): Scale {
  const { categories, isLogarithmic = false } = axis;
  if (categories !== undefined) {
    const ticks = thinOut([...categories.keys()], tickCountMax);
    return { ticks, position: (value) => (value + 0.5) / categories.length };
  }
  const project = isLogarithmic ? Math.log10 : (value: number): number => value;
  const values = [...data, ...(axis.includes ?? [])].map(project).filter(Number.isFinite);
  const [low, high] = padRange(values, isLogarithmic);
  const automatic = isLogarithmic
    ? logarithmicTicks(10 ** low, 10 ** high)
    : linearTicks(low, high, tickCountMax);
  // A narrow logarithmic range may contain no multiple of 1, 2 or 5.
  const ticks = automatic.length < 2 ? linearTicks(10 ** low, 10 ** high, tickCountMax) : automatic;
  const position = (value: number): number => (project(value) - low) / (high - low);
  const visible = (axis.ticks ?? ticks).filter((tick) => Math.abs(position(tick) - 0.5) <= 0.5001);
  return { ticks: thinOut(visible, tickCountMax), position };
}

/** Adds a margin to the range of the values. A linear range that starts at 0 keeps that start. */
function padRange(values: readonly number[], isLogarithmic: boolean): readonly [number, number] {
  if (values.length === 0) return [0, 1];
  const low = values.reduce((a, b) => Math.min(a, b));
  const high = values.reduce((a, b) => Math.max(a, b));
  // Nearly equal values must not end up at opposite ends of the axis.
  const isFlat = !isLogarithmic && high - low < 0.01 * Math.abs(high);
  const margin =
    (isFlat ? 0 : 0.05 * (high - low)) || (isLogarithmic ? 0.4 : 0.1 * Math.abs(high) || 1);
  return [low === 0 && !isLogarithmic ? 0 : low - margin, high + margin];
}

function linearTicks(low: number, high: number, countMax: number): number[] {
  const power = 10 ** Math.floor(Math.log10((high - low) / countMax));
  const steps = [1, 2, 5, 10].map((factor) => factor * power);
  const fitting = steps.filter((each) => (high - low) / each <= countMax);
  const countOf = (step: number): number => Math.floor(high / step) - Math.ceil(low / step) + 1;
  const step =
    fitting.find((each) => countOf(each) >= 2) ?? steps.findLast((each) => countOf(each) >= 2);
  if (step === undefined) return [low, high];
  return Array.from({ length: countOf(step) }, (_, i) => (Math.ceil(low / step) + i) * step);
}

/** Returns ticks at powers of ten, plus intermediate ticks if the range is small. */
export function logarithmicTicks(min: number, max: number): number[] {
  const first = Math.floor(Math.log10(min));
  const length = Math.floor(Math.log10(max)) - first + 1;
  const steps = max / min > 100 ? [1] : [1, 2, 5];
  return Array.from({ length }, (_, i) => steps.map((step) => step * 10 ** (first + i)))
    .flat()
    .filter((value) => value >= min && value <= max);
}

function thinOut(ticks: readonly number[], countMax: number): number[] {
  const stride = Math.ceil(ticks.length / (countMax + 1));
  return ticks.filter((_, i) => i % stride === 0);
}

export function formatAxisValue({ unit, categories }: ChartAxis, value: number): string {
  if (categories !== undefined) return categories[Math.round(value)] ?? '';
  if (unit === 'nanoseconds') return value === 0 ? '0' : formatDurationTick(value);
  if (unit === 'percentile') return `p${Number((100 - 100 / value).toFixed(5))}`;
  if (unit === undefined) return formatNumber(value);
  return `${unit === 'change' && value > 0 ? '+' : ''}${formatNumber(100 * value)} %`;
}

function formatNumber(value: number): string {
  return value.toLocaleString('en-US', { maximumSignificantDigits: 5 }).replace('-', '−');
}

/** Formats a duration without trailing zeros: `10 ms` instead of `10.0 ms`. */
export function formatDurationTick(ns: number): string {
  return formatDuration(ns).replace(/\.?0+(?= )/, (zeros) => (zeros.startsWith('.') ? '' : zeros));
}
