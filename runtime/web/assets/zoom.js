// Dragging across a chart shows that range of time, and clicking a bar opens its messages.
const minimumDrag = 8; // in pixels

const highlight = document.createElementNS("http://www.w3.org/2000/svg", "rect");
highlight.setAttribute("class", "selection");
highlight.setAttribute("height", "100%");
let drag = null;

// selected returns the ends of the selection, as fractions of the chart's width.
function selected(event) {
  const { left, width } = drag.chart.getBoundingClientRect();
  return [drag.x, event.clientX].map((x) => Math.min(Math.max((x - left) / width, 0), 1)).sort((a, b) => a - b);
}

function endDrag() {
  drag = null;
  highlight.remove();
}

document.addEventListener("pointerdown", (event) => {
  const chart = event.target.closest(".chart");
  if (chart && event.button === 0) drag = { chart, x: event.clientX };
});
document.addEventListener("pointermove", (event) => {
  if (!drag) return;
  const [from, until] = selected(event);
  highlight.setAttribute("x", `${100 * from}%`);
  highlight.setAttribute("width", `${100 * (until - from)}%`);
  drag.chart.append(highlight);
});
document.addEventListener("pointerup", (event) => {
  if (drag && Math.abs(event.clientX - drag.x) >= minimumDrag) {
    const { start, length } = drag.chart.dataset;
    const [from, until] = selected(event).map((fraction) => new Date(Number(start) + fraction * length).toISOString());
    const query = new URLSearchParams(location.search);
    query.set("from", from);
    query.set("until", until);
    location.assign(`?${query}#traffic`);
  } else if (drag && event.target.dataset.href) {
    location.assign(event.target.dataset.href);
  }
  endDrag();
});
document.addEventListener("pointercancel", endDrag);
