// In a remedy, text and commands alternate. Returns the parts that `sentence` takes.
export const partsOf = remedy => remedy.map((part, index) => index % 2 ? { command: part } : part);
