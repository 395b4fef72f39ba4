module gotxn

go 1.19
