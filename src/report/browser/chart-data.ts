/** A chart of up to a few thousand points. The page draws it as SVG at the available width. */
export interface Chart {
  readonly title: string;
  /** A sentence below the title that explains how to read the chart. */
  readonly note?: string;
  readonly x: ChartAxis;
  readonly y: ChartAxis;
  /** The legend lists the series if there are several. */
  readonly series: readonly ChartSeries[];
  readonly guides?: readonly ChartGuide[];
  /** Whether the chart takes a whole row. Otherwise two charts share a row on a wide page. */
  readonly isWide?: boolean;
}

export interface ChartAxis {
  /** The quantity, with its unit unless the ticks show the unit. */
  readonly label: string;
  /**
   * The format of the ticks. `fraction` shows 0.25 as `25 %`, and `change` as `+25 %`. A
   * `percentile` axis takes values of 1 / (1 − quantile), and shows 100 as `p99`.
   */
  readonly unit?: 'nanoseconds' | 'fraction' | 'change' | 'percentile';
  /** A logarithmic axis omits values that are not positive. */
  readonly isLogarithmic?: boolean;
  /** Values that the axis covers in addition to the data, such as 0. */
  readonly includes?: readonly number[];
  /** Replaces the automatic ticks. */
  readonly ticks?: readonly number[];
  /** The names of the values 0, 1, 2 and so on. A vertical axis lists them from the top. */
  readonly categories?: readonly string[];
}

export interface ChartSeries {
  readonly name: string;
  readonly marks: 'line' | 'dots' | 'line-and-dots';
  readonly points: readonly ChartPoint[];
}

export interface ChartPoint {
  readonly x: number;
  readonly y: number;
  readonly xInterval?: readonly [number, number];
  readonly yInterval?: readonly [number, number];
  /** The tooltip. The default states the series and both coordinates. */
  readonly description?: string;
  /** A short text that is drawn beside the dot. */
  readonly label?: string;
  /** A relative URL that the dot links to. */
  readonly href?: string;
  /** Replaces the colour of the series. */
  readonly tone?: VerdictSeverity;
}

/** A reference line at `from`, or a shaded band if `to` is set. */
export interface ChartGuide {
  readonly axis: 'x' | 'y';
  readonly from: number;
  readonly to?: number;
  readonly label?: string;
}

export type VerdictSeverity = 'good' | 'bad' | 'doubt';
