// Requests to the node that serves the page.

const patienceMs = 4000;

// The node has answered, with a reason.
export class Refusal extends Error {}

export async function ask(path, parameters = {}) {
  // The address of the page may have a login in it, which fetch refuses.
  const url = new URL(path, location.origin);
  url.search = new URLSearchParams(parameters);
  const response = await fetch(url, { headers: { 'X-Requested-With': 'dashboard' }, signal: AbortSignal.timeout(patienceMs) });
  if (!response.ok) throw new Refusal((await response.text()).trim());
  return response.json();
}

export const reasonOf = error => error instanceof Refusal ? error.message : 'The node of this page does not answer.';
