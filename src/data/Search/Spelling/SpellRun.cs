using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Search.Spelling;

/// <summary>The work of one shard for FT.SPELLCHECK: a pass over its terms for each word that it does not have.</summary>
public sealed class SpellRun(SpellCheck check, SearchIndex index, SearchScope scope)
{
    private const int PostingsPerUnit = 64;

    private readonly FieldWriter _part = new();
    private int _word, _term, _found;

    public string? Error => index.IsDropped ? "ERR the index was dropped during the query" : SpellCheck.TooMany(_found);

    /// <summary>Returns true when the part is ready, or after an error.</summary>
    public bool Step(ref SliceBudget budget)
    {
        if (Error is not null) return true;
        if (!index.Settle(ref budget)) return false;
        if (_part.Length == 0) _part.Number(index.Documents.TotalsOf(scope.Slots).Count);
        for (TermDictionary terms = index.Words; _word < check.Words.Length && Error is null; (_word, _term) = (_word + 1, 0))
        {
            byte[] word = check.Words[_word];
            if (_term == 0 && terms.Find(word) is >= 0 and int same && Report(same, ref budget)) continue;
            while (_term < terms.End)
            {
                if (terms.IsWord(_term) && EditDistance.IsWithin(terms.TextOf(_term), word, check.Distance)) Report(_term, ref budget);
                if (++_term % SpellCheck.WordsPerUnit == 0 && !budget.Spend()) return false;
            }
        }

        return true;
    }

    public byte[] ToBytes() => _part.Take();

    // A word that is only in keys that the user may not read stays hidden.
    private bool Report(int term, ref SliceBudget budget)
    {
        budget.Spend(index.Words.CountOf(term) / PostingsPerUnit);
        int count = index.Words.CountOf(term, index.Documents, scope);
        if (count == 0) return false;
        _found++;
        _part.Number(_word);
        _part.Bytes(index.Words.TextOf(term));
        _part.Number(count);
        return true;
    }
}
