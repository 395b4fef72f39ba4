import { connect } from 'node:net';
import type { NodeStatus, ProbeFailure } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { ERROR_CODE, formatErrorBody, type RequestOutcome } from '../../lib/message.ts';
import { formatError } from '../file/error-text.ts';
import { validateStatus } from '../file/guarded-probe.ts';

/** Converts the outcome of a `status` request to the result of a probe. */
export function toNodeStatus(
  outcome: RequestOutcome,
  hasLeader: boolean,
): NodeStatus | ProbeFailure | undefined {
  if (outcome.type !== 'response')
    return { failure: `status: ${outcome.error}`, isTimeout: outcome.type === 'unknown' };
  const { body } = outcome;
  const { type, code, role, term, id, leader, version } = body;
  if (type !== 'status_ok') {
    const isMistake = type !== 'error' || code === ERROR_CODE.notSupported;
    const got = type === 'error' ? formatErrorBody(body) : `the type ${JSON.stringify(type)}`;
    return { failure: `the response to status was ${got}`, isMistake };
  }
  return validateStatus({ role, term, id, leader, version }, hasLeader, undefined);
}

/** Returns the host and the port of a node's URL. The port is null if the URL implies none. */
export function splitUrl(url: string): { readonly host: string; readonly port: number | null } {
  const { hostname, port, protocol } = new URL(url);
  const implied = { 'http:': 80, 'https:': 443 }[protocol] ?? null;
  return { host: hostname.replaceAll(/^\[|\]$/g, ''), port: port === '' ? implied : Number(port) };
}

/** The probe of a store whose driver has no `status`: a node serves if it accepts a connection. */
export function probeByConnecting(
  url: string,
  timeoutNs: number,
): Promise<NodeStatus | ProbeFailure> {
  const { host, port } = splitUrl(url);
  if (port === null) return Promise.resolve({});
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: Math.ceil(timeoutNs / MILLISECOND) });
    const end = (result: NodeStatus | ProbeFailure): void => {
      socket.destroy();
      resolve(result);
    };
    socket.on('connect', () => end({}));
    socket.on('timeout', () => end({ failure: 'the connection timed out', isTimeout: true }));
    socket.on('error', (error) => end({ failure: formatError(error) }));
  });
}
