/**
 * Parses a JSON object that has every field of `model`, with the same type; otherwise returns
 * undefined. The check is shallow, and extra fields are allowed, so later versions can add some.
 */
export function parseLike<T extends object>(model: T, text: string): T | undefined {
  const kindOf = (value: unknown): string => Object.prototype.toString.call(value);
  try {
    const parsed = JSON.parse(text) as Record<string, unknown>;
    const fits = Object.entries(model).every(([key, one]) => kindOf(parsed[key]) === kindOf(one));
    return fits ? (parsed as T) : undefined;
  } catch {
    return undefined;
  }
}

export function isStringArray(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((text) => typeof text === 'string');
}
