# A recovery keeps the page. It is raised again all the same, and one Take ends its only deadline.
staff ana marta ben
role %medicine held by marta then ben

02:10 ana pages %medicine urgent "Bed 4: potassium 6.1" as potassium
ana writes on potassium "ECG shows peaked T waves"
operator restores the cluster
ana, marta look
marta takes potassium
02:40 ana, ben look
