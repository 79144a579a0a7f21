not_run: Mono needs seconds of CPU time to compile the map on each node.
needs: [mcs]
