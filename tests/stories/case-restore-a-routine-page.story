# A routine page is not raised again. A Take that was queued is refused aloud, and a forward begins a new page.
staff ana marta ben
operator makes a backup

09:00 ana pages marta routinely "Bed 9 needs a fluid order" as fluids
ana writes on fluids "She is nil by mouth"
marta looks
marta loses the signal
marta takes fluids
operator restores the cluster
marta has a signal again
ana, marta look
marta forwards fluids to ben
ben looks
