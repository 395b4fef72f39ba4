import type { Json } from '../history/history.ts';
import type { DateOrder } from './dates.ts';
import type { TimeUnit } from './timestamps.ts';
import type { Mapping } from './mapping.ts';
import type { ShapeOptions } from './shape.ts';

export interface OperationParseOptions extends ShapeOptions {
  /** The meaning of a read of nil: the key was absent, or the result is unknown (as in Knossos). */
  readonly nil: 'absent' | 'unknown';
  /** Whether a completed read without a value field means "absent". By default it is an error. */
  readonly isMissingValueNil?: boolean;
  /** The initial value of every object. By default objects start empty. */
  readonly initial?: Json;
  readonly mapping?: Mapping;
  /** The unit of numeric timestamps. Inferred from the values by default. */
  readonly timeUnit?: TimeUnit;
  /** Which end of an operation the time beside a duration is. By default the start, with a note. */
  readonly timeIs?: 'start' | 'end';
  /** The order of day and month in ambiguous dates. */
  readonly dates?: DateOrder;
  /** `previous`: a write returns the value that it replaced, so an empty result is kept as null. */
  readonly writeResults?: 'previous' | 'ignore';
}
