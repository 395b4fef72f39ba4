import { CLOCK_FEATURE } from './clock-control.ts';
import { DISKS_FEATURE } from './disks-feature.ts';
import { LINKS_FEATURE } from './links-feature.ts';
import { RESOURCE_FEATURE } from './resource-control.ts';
import type { PodFeature } from './pod-feature.ts';

/** All pod features, in the order in which they are opened. */
export const FEATURES: readonly PodFeature[] = [
  LINKS_FEATURE,
  DISKS_FEATURE,
  CLOCK_FEATURE,
  RESOURCE_FEATURE,
];
