// Lays JSON out over several lines. It only moves whitespace: parsing and printing would round large numbers, and
// drop or reorder fields.

// Deeper documents would be mostly indentation.
const MaxDepth = 32;

/** @returns The text as it is, unless it is a JSON object or array. */
export function indentJson(text) {
  if (!isStructured(text)) return text;
  let depth = 0;
  let result = '';
  const newLine = () => `\n${'  '.repeat(depth)}`;
  for (const [token] of text.matchAll(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|\S/g)) {
    if (token === '{' || token === '[') {
      depth++;
      if (depth > MaxDepth) return text;
      result += token + newLine();
    } else if (token === '}' || token === ']') {
      depth--;
      result += newLine() + token;
    } else if (token === ',') {
      result += token + newLine();
    } else {
      result += token === ':' ? ': ' : token;
    }
  }
  return result;
}

function isStructured(text) {
  try {
    return JSON.parse(text) instanceof Object;
  } catch {
    return false;
  }
}
