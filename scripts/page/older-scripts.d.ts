// What the checked scripts use of the older, unchecked ones. The page joins all of them into one script.

declare const MOST: number;
declare function $(id: string): HTMLElement;
declare function make<Name extends keyof HTMLElementTagNameMap>(
  name: Name, properties?: Partial<HTMLElementTagNameMap[Name]>, ...children: (Node | string)[]): HTMLElementTagNameMap[Name];
declare function makeIcon(name: string): SVGElement;
declare function setIcon(element: Element, name: string): void;
declare function setText(element: Element, text: string): void;
declare function fill<Item extends { id: string }>(
  list: Element, items: Item[], create: (item: Item) => HTMLElement, update: (child: HTMLElement, item: Item) => void): void;
declare function now(): number;
declare function randomId(): string;
declare function say(text: string, stays?: boolean): void;
declare function send(request: { command: string, about: object, since: number }): Promise<string | null>;
