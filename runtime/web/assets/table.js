// Tests the connections of a row's endpoints, as they are deployed.
import { call, describeTest, report } from "./api.js";

async function testEndpoint(route, file, line) {
  const output = line.querySelector("output");
  const name = line.dataset.name.split(".").pop(); // as the file writes it, without its application
  output.value = "Connecting…";
  try {
    const reply = await call(route, { name: file.name, source: file.source, [line.dataset.kind]: name });
    const { level, title, details } = describeTest(await reply.json());
    output.className = "test " + level;
    output.value = [title, ...details].join("\n");
  } catch (failure) {
    output.className = "test critical";
    output.value = failure.message;
  }
}

document.addEventListener("click", async (event) => {
  const button = event.target.closest("button[data-test]");
  if (!button) return;
  button.disabled = true;
  try {
    const file = await (await call(button.dataset.file)).json();
    for (const line of button.closest("section").querySelectorAll("tr[data-kind]")) await testEndpoint(button.dataset.test, file, line);
  } catch (failure) {
    report(failure.message, true);
  } finally {
    button.disabled = false;
  }
});
