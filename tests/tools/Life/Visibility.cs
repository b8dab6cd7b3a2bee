using System.Runtime.CompilerServices;

// Directed tests of the tools use the simulated world too.
[assembly: InternalsVisibleTo("Hexad.Tools.Tests")]
