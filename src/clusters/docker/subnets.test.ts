import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import {
  subnetAddressAt,
  formatSubnet,
  listFreeSubnets,
  subnetsOverlap,
  parseRoutes,
  parseSubnet,
} from './subnets.ts';

function subnet(text: string) {
  return defined(parseSubnet(text), text);
}

test('IPv4 subnets are parsed and formatted, and invalid ones are rejected', () => {
  expect(formatSubnet(subnet('172.17.3.4/16'))).toBe('172.17.0.0/16');
  expect(subnetAddressAt(subnet('198.18.255.0/24'), 11)).toBe('198.18.255.11');
  for (const text of ['', 'fd00::/8', '10.0.0.0', '10.0.0.256/8', '10.0.0.0/33']) {
    expect(parseSubnet(text), text).toBeUndefined();
  }
});

test('two subnets overlap when one contains the other', () => {
  expect(subnetsOverlap(subnet('10.0.0.0/8'), subnet('10.4.5.0/24'))).toBe(true);
  expect(subnetsOverlap(subnet('10.4.5.0/24'), subnet('10.0.0.0/8'))).toBe(true);
  expect(subnetsOverlap(subnet('10.4.5.0/24'), subnet('10.4.6.0/24'))).toBe(false);
});

test('listFreeSubnets never returns a subnet that is in use, for any start offset', () => {
  const taken = [subnet('198.18.0.0/16'), subnet('198.19.7.128/25'), subnet('10.0.0.0/8')];
  const free = listFreeSubnets(taken, 1_000_003);
  expect(free).toHaveLength(255);
  expect(free.some((one) => taken.some((other) => subnetsOverlap(one, other)))).toBe(false);
  expect(free.map(formatSubnet)).toContain('198.19.6.0/24');
  expect(formatSubnet(defined(listFreeSubnets([], 7)[0], 'all subnets are free'))).toBe(
    '198.18.7.0/24',
  );
  expect(listFreeSubnets([subnet('198.18.0.0/15')], 0)).toEqual([]);
});

test('parseRoutes reads all kernel routes except the default route', () => {
  const table = `Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT
eth0\t00000000\t010200C0\t0003\t0\t0\t0\t00000000\t0\t0\t0
docker0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0
tun0\t0012C6C6\t00000000\t0001\t0\t0\t0\tFFFFFFFF\t0\t0\t0
`;
  expect(parseRoutes(table).map(formatSubnet)).toEqual(['172.17.0.0/16', '198.198.18.0/32']);
  expect(parseRoutes('')).toEqual([]);
});
