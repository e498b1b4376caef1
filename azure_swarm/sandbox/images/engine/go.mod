// The Go that the engines in `modules` need.
module azure-swarm/sandbox/engine

go 1.26.3
