module goquorum

go 1.19
