// Package flatschema converts BizTalk flat-file schemas to a layout and the steps that use it.
//
// Save [Conversion.Layout] as [Source.LayoutFile], and add each of [Conversion.Steps] with that
// file under its files. For a disassembler, the steps are:
//
//	# Only with a header or trailer, or if a file can hold several documents.
//	- step: split
//	  files: [orders.yaml]
//	  with: {format: flat, layout: orders.yaml, path: Order, encoding: windows-1252}
//	- step: convert
//	  files: [orders.yaml]
//	  with: {from: flat, to: xml, layout: orders.yaml, encoding: windows-1252}
//
// For an assembler:
//
//	# With a header or trailer, the layout supplies them.
//	- step: convert
//	  files: [orders.yaml]
//	  with: {from: xml, to: flat, layout: orders.yaml, output_encoding: windows-1252}
//
// The layouts for the two directions differ, so give them different file names.
//
// # Annotations
//
// A schema's annotations become these keys of the layout:
//
//	tag_name                      tag, with tag_offset in a positional record
//	child_delimiter, child_order  delimiter, order
//	repeating_delimiter           repeat_delimiter
//	pos_length, pos_offset        width, and a filler before the field
//	justification, pad_char       align, pad
//	min_length_with_pad           min_width
//	wrap_char, escape_char        quote, escape
//	datetime_format               format
//	suppress_trailing_delimiters  trim_delimiters
//	suppress_empty_nodes          omit_empty
//	allow_early_termination       pad_short_lines
//	count_positions_by_byte       width_unit
//
// A repeating xs:sequence or xs:choice becomes records or choice, with xml: inline. Writing with
// preserve_delimiter_for_empty_data="false" is not supported, because it moves values to other columns.
//
// Microsoft's pages disagree on whether a missing optional field at the end of a record keeps its
// delimiter. Here it does, unless trim_delimiters is set.
package flatschema
