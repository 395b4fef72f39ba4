import { CLIENT_NAME_PATTERN } from '../../lib/message.ts';
import type { LoggedMessage } from '../../results/message-log.ts';
import { truncate } from '../markdown.ts';
import type { XmlElement } from '../xml.ts';
import { bodyOf, type DiagramRow } from './message-selection.ts';
import { CHARACTER_WIDTH, COLOURS, MARGIN, svgDocument, svgText } from './svg.ts';

const TIME_COLUMN_WIDTH = 130;
const LANE_WIDTH = 72;
const ROW_HEIGHT = 22;
const LABEL_LENGTH_MAX = 72;
const FATE_NOTES = { delivered: '', cut: '[cut] ', lost: '[lost] ', down: '[node down] ' };
const LEGEND =
  'selected messages in the order of sending · red: the violation · blue: its other operations · dashed: dropped';

/** Renders a sequence diagram with one row per message. All clients share the first lane. */
export function messagesSvg(rows: readonly DiagramRow[], title: string): XmlElement {
  const laneOf = (name: string): string => (CLIENT_NAME_PATTERN.test(name) ? 'clients' : name);
  const rank = (name: string): number => (name === 'clients' ? 0 : /^n\d+$/.test(name) ? 1 : 2);
  const lanes = [
    ...new Set(rows.flatMap(({ message: { from, to } }) => [laneOf(from), laneOf(to)])),
  ].toSorted((a, b) => rank(a) - rank(b) || a.localeCompare(b, 'en', { numeric: true }));
  const xOf = (name: string): number =>
    TIME_COLUMN_WIDTH + LANE_WIDTH * lanes.indexOf(laneOf(name));
  const labelX = TIME_COLUMN_WIDTH + LANE_WIDTH * (lanes.length - 0.6);
  const labels = rows.map(({ message }) => formatLabel(message));
  const longest = Math.max(...labels.map(({ length }) => length));
  const texts = Math.max(title.length, LEGEND.length) * CHARACTER_WIDTH;
  const width = Math.ceil(Math.max(labelX + longest * CHARACTER_WIDTH, MARGIN + texts) + MARGIN);
  const top = MARGIN + 44;
  const bottom = top + (rows.length + 0.5) * ROW_HEIGHT;
  const height = bottom + 32;
  return svgDocument({ width, height, title, definitions: [] }, [
    ...lanes.flatMap((lane) => [
      svgText({ x: xOf(lane), y: top - 6, fill: COLOURS.text, 'text-anchor': 'middle' }, lane),
      svgPath(`M${xOf(lane)} ${top}V${bottom}`, { stroke: COLOURS.rule }),
    ]),
    ...rows.flatMap(({ message: { sent, from, to, fate }, operation }, i) => {
      const y = top + (i + 1) * ROW_HEIGHT - 4;
      const ofOperation = operation?.isCulprit === true ? COLOURS.culpritEdge : COLOURS.strongEdge;
      const stroke = operation === undefined ? COLOURS.faint : ofOperation;
      return [
        svgText({ x: MARGIN, y: y + 4, fill: COLOURS.faint }, `${(sent / 1e9).toFixed(4)} s`),
        ...renderArrow({ from: xOf(from), to: xOf(to), y }, stroke, fate === 'delivered'),
        svgText(
          { x: labelX, y: y + 4, fill: operation === undefined ? COLOURS.text : stroke },
          labels[i] ?? '',
        ),
      ];
    }),
    svgText({ x: MARGIN, y: height - 10, fill: COLOURS.faint, 'font-size': 11 }, LEGEND),
  ]);
}

/** The arrow of a dropped message ends in a cross before its receiver. */
function renderArrow(
  { from, to, y }: { readonly from: number; readonly to: number; readonly y: number },
  stroke: string,
  isDelivered: boolean,
): readonly XmlElement[] {
  const back = to > from ? -1 : 1;
  const end = isDelivered ? to : to + 16 * back;
  const head = isDelivered
    ? `M${end + 7 * back} ${y - 4}L${end} ${y}L${end + 7 * back} ${y + 4}`
    : `M${end - 4} ${y - 4}l8 8m0 -8l-8 8`;
  const style = { stroke, 'stroke-width': 1.5 };
  return [
    svgPath(`M${from} ${y}H${end}`, {
      ...style,
      'stroke-dasharray': isDelivered ? undefined : '4 3',
    }),
    svgPath(head, style),
  ];
}

function svgPath(d: string, attributes: XmlElement['attributes']): XmlElement {
  return { name: 'path', attributes: { d, fill: 'none', ...attributes } };
}

function formatLabel(message: LoggedMessage): string {
  const { type, msg_id: _id, in_reply_to: _request, ...fields } = bodyOf(message);
  const client = [message.from, message.to].find((name) => CLIENT_NAME_PATTERN.test(name));
  const words = [
    ...(client === undefined ? [] : [`${client}:`]),
    typeof type === 'string'
      ? type
      : (/"type": ?"([^"]*)"/.exec(message.truncated ?? '')?.[1] ?? '?'),
    ...Object.entries(fields).map(([name, value]) => `${name}=${JSON.stringify(value)}`),
    ...(message.truncated === undefined ? [] : ['…']),
  ];
  return truncate(FATE_NOTES[message.fate] + words.join(' '), LABEL_LENGTH_MAX);
}
