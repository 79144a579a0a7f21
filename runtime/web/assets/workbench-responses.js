// The canned responses of one send port.
import { button, element } from "./editor-dom.js";
import { codeArea, edited, propertiesEditor, sampleEditor } from "./workbench-sample.js";

export function responsesView(port, files = [], properties) {
  const editors = new Set();
  const list = element("div");
  const area = codeArea(`Properties of the responses from ${port}`, "");
  area.placeholder = "http.status=200";
  const addButton = button("Add response", () => {
    add({ port, name: "response.json" }).node.querySelector("textarea").focus();
    edited(list);
  });

  function add(file) {
    const editor = sampleEditor("Response", file, button("Remove", remove, { class: "quiet" }));
    function remove() {
      editors.delete(editor);
      editor.node.remove();
      addButton.focus();
      edited(list);
    }
    editors.add(editor);
    list.append(editor.node);
    return editor;
  }

  files.forEach((file) => add(file));
  const node = element("div", {},
    element("p", { class: "dim" }, "Each call gets the next response. A name that ends in .error makes the call fail."), list,
    element("details", {}, element("summary", {}, "Properties of the responses"), area), element("p", {}, addButton));
  return { node, files: () => [...editors].map((editor) => editor.read()), properties: propertiesEditor(area, properties) };
}
