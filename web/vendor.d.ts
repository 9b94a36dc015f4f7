// The types of vendor.js.

/** A piece of the page. Values in its template are inserted as text, never as HTML. */
export type View = object | string | number | boolean | null | undefined;

export function html(strings: TemplateStringsArray, ...values: unknown[]): View;
export function render(view: View, parent: Element): void;
export function useState<T>(initial: T): [T, (value: T | ((previous: T) => T)) => void];
export function useRef<T>(initial: T): { current: T };
export function useEffect(effect: () => void | (() => void), inputs?: unknown[]): void;
export function useLayoutEffect(effect: () => void | (() => void), inputs?: unknown[]): void;
export function blake3(bytes: Uint8Array, key?: Uint8Array): Uint8Array;
