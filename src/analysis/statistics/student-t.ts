/** Returns the t for which P(|T| > t) is `level`, for Student's distribution. */
export function studentCriticalValue(degreesOfFreedom: number, level: number): number {
  // Bisect on the angle atan(t / sqrt(df)), whose range is finite.
  let [low, high] = [0, Math.PI / 2];
  while (high - low > 1e-9) {
    const middle = (low + high) / 2;
    if (centralProbability(degreesOfFreedom, middle) < 1 - level) low = middle;
    else high = middle;
  }
  return Math.sqrt(degreesOfFreedom) * Math.tan(high);
}

/** Returns P(|T| < t) for an integer number of degrees (Abramowitz & Stegun, 26.7.3 and 26.7.4). */
function centralProbability(degreesOfFreedom: number, angle: number): number {
  const isOdd = degreesOfFreedom % 2 === 1;
  const cosine = Math.cos(angle);
  let term = isOdd ? cosine : 1;
  let sum = 0;
  for (let power = isOdd ? 1 : 0; power < degreesOfFreedom - 1; power += 2) {
    sum += term;
    term *= (cosine * cosine * (power + 1)) / (power + 2);
  }
  return isOdd ? (2 / Math.PI) * (angle + Math.sin(angle) * sum) : Math.sin(angle) * sum;
}
