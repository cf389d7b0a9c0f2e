import { byId } from "./dom.js";

/**
 * Calls `render` with each state that the server sends, and shows whether it is still there. It sends the whole state each time.
 *
 * @template State
 * @param {(state: State) => void} render
 */
export function follow(render) {
  const link = byId("link");
  /** @param {"live" | "lost"} state */
  const show = (state) => {
    link.dataset.state = state;
    link.textContent = state === "live" ? "live" : "connecting again";
  };
  const source = new EventSource("/events");
  source.onopen = () => show("live");
  source.onerror = () => show("lost");
  source.onmessage = ({ data }) => {
    render(JSON.parse(data).at(-1));
    document.body.dataset.ready = "true";
  };
}
