module goengine

go 1.19
