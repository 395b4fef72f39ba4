/** Marker shapes distinguish the functions without relying on colour. */
type MarkerShapeDrawer = (path: Path2D, x: number, y: number, r: number) => void;

const MARKER_SHAPES: readonly MarkerShapeDrawer[] = [
  (path, x, y, r) => {
    path.moveTo(x + r, y);
    path.arc(x, y, r, 0, 2 * Math.PI);
  },
  (path, x, y, r) => path.rect(x - r * 0.9, y - r * 0.9, r * 1.8, r * 1.8),
  (path, x, y, r) =>
    addPolygonToPath(path, [x, y - r * 1.2, x + r * 1.2, y + r, x - r * 1.2, y + r]),
  (path, x, y, r) =>
    addPolygonToPath(path, [x, y - r * 1.4, x + r * 1.4, y, x, y + r * 1.4, x - r * 1.4, y]),
  (path, x, y, r) =>
    addPolygonToPath(path, [x, y + r * 1.2, x + r * 1.2, y - r, x - r * 1.2, y - r]),
  (path, x, y, r) => {
    path.rect(x - r * 1.3, y - r * 0.4, r * 2.6, r * 0.8);
    path.rect(x - r * 0.4, y - r * 1.3, r * 0.8, r * 2.6);
  },
];

function addPolygonToPath(path: Path2D, corners: readonly number[]): void {
  for (let i = 0; i < corners.length; i += 2) {
    const [x = 0, y = 0] = corners.slice(i, i + 2);
    if (i === 0) path.moveTo(x, y);
    else path.lineTo(x, y);
  }
  path.closePath();
}

/** @param f - the index of the function; `r` is half the size of the shape */
export function addMarkerToPath(
  path: Path2D,
  f: number,
  [x, y, r]: readonly [number, number, number],
): void {
  MARKER_SHAPES[f % MARKER_SHAPES.length]?.(path, x, y, r);
}

/** The marker shapes as characters, for legends. */
const MARKER_SYMBOLS = ['●', '■', '▲', '◆', '▼', '✚'] as const;

export function markerSymbol(f: number): string {
  return MARKER_SYMBOLS[f % MARKER_SYMBOLS.length] ?? '●';
}
