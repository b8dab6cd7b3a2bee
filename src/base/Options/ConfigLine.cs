namespace Hexad.Options;

/// <summary>A directive that <see cref="ConfigLoader"/> has read.</summary>
/// <param name="Path">Its file; null for the command line.</param>
/// <param name="Number">The number of its line, from 1.</param>
/// <param name="Text">The whole line, which may have secrets.</param>
public sealed record ConfigLine(string? Path, int Number, string Text);
