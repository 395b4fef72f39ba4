import type { EncodedWrite } from '../../contracts/batch.ts';
import type { RedirectFollower, RoutedResult } from './redirects.ts';
import { slotOf } from './slots.ts';

/** Sends one `MSET` for each slot, in one pipeline for each server. Returns the result of each `MSET`. */
export async function writeShardedBatch(
  servers: RedirectFollower,
  writes: readonly EncodedWrite[],
  leftNs: () => number,
): Promise<readonly RoutedResult[]> {
  const commands = Map.groupBy(writes, ({ key }) => slotOf(key))
    .values()
    .map((ofSlot) => ['MSET', ...ofSlot.flatMap(({ key, value }) => [key, value])]);
  const pipelines = Map.groupBy(commands, ([, key = '']) => servers.chooseRoute(key, false));
  const sent = await Promise.all(
    pipelines.entries().map(async ([route, pipeline]) => {
      const results = await route.connection.sendPipeline(pipeline, leftNs());
      return results.map((result, i) => ({ command: pipeline[i] ?? [], first: { result, route } }));
    }),
  );
  const results: RoutedResult[] = [];
  for (const { command, first } of sent.flat())
    results.push(
      servers.needsAnotherServer(first) ? await servers.follow(command, first, leftNs) : first,
    );
  return results;
}
