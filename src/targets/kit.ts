/// <reference lib="esnext.disposable" preserve="true" />
/**
 * The API for custom target files: `import { HttpClient, type TargetDefinition } from
 * 'gong/target'`. Gong resolves this module name wherever the file is located.
 */
export type { AnomalyKind, Weakness } from '../contracts/anomaly.ts';
export type { Invocation } from '../contracts/client.ts';
export type { AdminOutcome } from '../contracts/cluster.ts';
export type { FootprintDefinition } from '../contracts/footprint.ts';
export type {
  AdminDefinition,
  Answer,
  BuiltInClientTargetDefinition,
  ClientDefinition,
  ConnectOptionsWithSettings as ConnectOptions,
  ConsistencyPromise,
  ContainerDefinition,
  DriverTargetDefinition,
  HttpRequest,
  HuntSettings,
  LaunchDefinition,
  LaunchRequest,
  MembersDefinition,
  NodeAddresses,
  NodeStatus,
  PromiseContext,
  StartedNode,
  TargetDefinition,
} from '../contracts/target.ts';
export type { ServerAddress, ServerDefinition } from '../contracts/servers.ts';
export type { NodeRole } from '../lib/roles.ts';
export { decodeValue } from './decode-value.ts';
export {
  type HttpAnswer,
  HttpClient,
  type HttpClientOptions,
  NeverSentError,
} from './http/http-client.ts';
