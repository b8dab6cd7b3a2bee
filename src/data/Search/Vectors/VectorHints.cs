using System;
using System.Globalization;

namespace Hexad.Search.Vectors;

/// <summary>How a query asks to be searched.</summary>
/// <param name="Width">The least number of candidates of the first walk.</param>
/// <param name="Epsilon">See <see cref="VectorOptions.Epsilon"/>.</param>
/// <param name="Scans">Whether the query asks for a scan or for a walk; null leaves that to their costs.</param>
internal readonly record struct VectorHints(int Width, double Epsilon, bool? Scans)
{
    private const string Context = " (Error parsing vector similarity parameters)";

    /// <summary>Checks a clause against its field. Returns the error, if any.</summary>
    public static string? Read(VectorOptions options, VectorNode node, out VectorHints hints)
    {
        hints = new VectorHints(options.EfRuntime, options.Epsilon, null);
        if (node.Blob.Length != options.VectorBytes)
        {
            return $"Error parsing vector similarity query: query vector blob size ({node.Blob.Length}) does not match index's "
                + $"expected size ({options.VectorBytes}).";
        }

        bool hasGraph = options.Algorithm != VectorAlgorithm.Flat, isSvs = options.Algorithm == VectorAlgorithm.SvsVamana;
        int asked = 0;
        foreach ((string name, string text) in node.Attributes)
        {
            bool isPositive = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && number > 0;
            bool isValid;
            switch (name)
            {
                case "EF_RUNTIME" when hasGraph && !node.IsRange:
                case "SEARCH_WINDOW_SIZE" or "SEARCH_BUFFER_CAPACITY" when isSvs:
                case "BATCH_SIZE" when !node.IsRange:
                    isValid = isPositive && double.IsInteger(number);
                    hints = hints with { Width = asked = Math.Max(asked, (int)number) };
                    break;
                case "EPSILON" when hasGraph && node.IsRange:
                    (isValid, hints) = (isPositive, hints with { Epsilon = number });
                    break;
                case "HYBRID_POLICY" when !node.IsRange:
                    isValid = text.ToUpperInvariant() is "BATCHES" or "ADHOC_BF";
                    hints = hints with { Scans = text.Equals("ADHOC_BF", StringComparison.OrdinalIgnoreCase) };
                    break;
                // A walk always notes what it has seen, and each shard always gives all K results.
                case "USE_SEARCH_HISTORY" when isSvs:
                    isValid = text.ToUpperInvariant() is "ON" or "OFF" or "AUTO";
                    break;
                case "SHARD_K_RATIO" when !node.IsRange:
                    isValid = isPositive && number <= 1;
                    break;
                default:
                    return $"Invalid option `{name}` for this field and kind of query{Context}";
            }

            if (!isValid) return $"Invalid value was given for `{name}`{Context}";
        }

        return null;
    }
}
