// This target has no code. It depends on everything that Proxy needs, and scripts/build builds it first.
//
// Among the modules that are ready, SwiftPM takes the last in the alphabet. Left to itself it would compile Access and
// AMQP late, and Proxy, a fifth of the whole build, would then run alone while the other cores idle.
