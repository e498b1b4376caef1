# Prints the list of `make help`. Its arguments are the files of commands, and the Makefile.

function show(target, help) {
    printf "  %-14s %s\n", target, help
}

# A command has the name of its file, and its help is the first line of the docstring.
FILENAME ~ /\.py$/ && FNR == 1 {
    target = FILENAME
    sub(/.*\//, "", target)
    sub(/\.py$/, "", target)
    gsub(/_/, "-", target)
    gsub(/"""/, "")
    sub(/\.$/, "")
    show(target, $0)
}

# Another target has its help after ##.
FILENAME == "Makefile" && /^[a-z-]+:.*## / {
    split($0, parts, ":.*## ")
    show(parts[1], parts[2])
}
