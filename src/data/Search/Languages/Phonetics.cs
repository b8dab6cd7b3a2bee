// The primary code of Double Metaphone (Lawrence Philips, C/C++ Users Journal, June 2000). Each rule looks at the letters around a
// position, and gives a sound and the number of letters that it covers. The first rule that fits counts.
using System;

namespace Hexad.Search.Languages;

/// <summary>Codes that are equal for words that sound alike.</summary>
public static class Phonetics
{
    /// <summary>The longest code.</summary>
    public const int MaxLength = 4;

    /// <summary>Whether this is an argument of PHONETIC. One algorithm serves all four languages.</summary>
    public static bool IsMatcher(string name) => name is "dm:en" or "dm:fr" or "dm:pt" or "dm:es";

    /// <summary>Writes the code of a folded word, in upper case, and returns its length: 0 if the word has no sound.</summary>
    public static int Encode(ReadOnlySpan<byte> word, Span<byte> code)
    {
        int length = 0;
        for (var reading = new Reading(word); length < MaxLength && reading.Next() is { } sounds;)
        {
            foreach (char sound in sounds.AsSpan(0, Math.Min(sounds.Length, MaxLength - length))) code[length++] = (byte)sound;
        }

        return length;
    }

    private ref struct Reading(ReadOnlySpan<byte> word)
    {
        private readonly ReadOnlySpan<byte> _word = word;
        private readonly bool _isSlavic = word.ContainsAny("wk"u8) || word.IndexOf("cz"u8) >= 0;
        private int _at;

        private readonly bool IsFirst => _at == 0;

        private readonly bool IsLast => _at == _word.Length - 1;

        private readonly bool IsGermanic => Starts("van |von |sch");

        private readonly char this[int offset] => (uint)(_at + offset) < _word.Length ? (char)_word[_at + offset] : ' ';

        public string? Next()
        {
            if (_at >= _word.Length) return null;
            (string sounds, int letters) = IsFirst && Starts("gn|kn|pn|wr|ps") ? ("", 1) : Rule();
            _at += letters;
            return sounds;
        }

        private readonly (string, int) Rule() => this[0] switch
        {
            _ when IsVowel(0) => (IsFirst ? "A" : "", 1),
            'b' => ("P", With("b")),
            'c' => RuleOfC(),
            'd' when Has(1, "gi|ge|gy") => ("J", 3),
            'd' => (Has(1, "g") ? "TK" : "T", With("g|t|d")),
            'f' => ("F", With("f")),
            'g' when Has(1, "h") => (SoundOfGh(), 2),
            'g' => RuleOfG(),
            'h' when (IsFirst || IsVowel(-1)) && IsVowel(1) => ("H", 2),
            'j' when Starts("jose |san ") => ("H", 1),
            'j' when IsFirst || IsLast || Has(0, "jose") => ("J", With("j")),
            'j' => (Has(1, "l|t|k|s|n|m|b|z") || Has(-1, "s|k|l") ? "" : "J", With("j")),
            'k' => ("K", With("k")),
            'l' => ("L", With("l")),
            'm' => ("M", Has(-1, "umb |umber") ? 2 : With("m")),
            'n' => ("N", With("n")),
            'p' => (Has(1, "h") ? "F" : "P", With("h|p|b")),
            'q' => ("K", With("q")),
            'r' => (IsLast && !_isSlavic && Has(-2, "ie") && !Has(-4, "me|ma") ? "" : "R", With("r")),
            's' => RuleOfS(),
            't' when Has(1, "ion|ia|ch") => ("X", 3),
            't' when Has(1, "h|th") => (Has(2, "om|am") || IsGermanic ? "T" : "0", 2),
            't' => ("T", With("t|d")),
            'v' => ("F", With("v")),
            'w' when Has(1, "r") => ("R", 2),
            'w' when Has(1, "icz|itz") && !Starts("sch") => (IsFirst ? "ATS" : "TS", 4),
            'w' when IsFirst && (IsVowel(1) || Has(1, "h")) => ("A", 1),
            'x' when IsFirst => ("S", 1),
            'x' => (IsLast && Has(-2, "au|ou") ? "" : "KS", With("c|x")),
            'z' => (Has(1, "h") ? "J" : "S", With("h|z")),
            _ when _word[_at..].StartsWith("ç"u8) => ("S", 2),
            _ when _word[_at..].StartsWith("ñ"u8) => ("N", 2),
            _ => ("", 1),
        };

        private readonly (string, int) RuleOfC() => this[1] switch
        {
            'h' => (IsHardCh() ? "K" : "X", 2),
            'a' when IsFirst && Starts("caesar") => ("S", 2),
            'z' when !Has(-2, "wi") => ("S", 2),
            'c' when Has(2, "ia") => ("X", 3),
            'c' when _at == 1 && Starts("m") => ("K", Has(2, "e|i") ? 1 : 2),
            'c' when Has(2, "i|e|h") && !Has(2, "hu") => ((_at == 1 && Starts("a")) || Has(-1, "uccee|ucces") ? "KS" : "X", 3),
            'c' or 'k' or 'g' or 'q' => ("K", 2),
            'i' or 'e' or 'y' => ("S", 2),
            _ => ("K", Has(1, " c| q| g") ? 3 : 1),
        };

        private readonly bool IsHardCh() =>
            (_at > 1 && !IsVowel(-2) && Has(-1, "a") && (!Has(2, "i|e") || Has(-2, "bacher|macher")))
            || Has(2, "ia|t|s") || IsGermanic || Has(-2, "orches|archit|orchid")
            || (IsFirst ? Has(2, "arac|aris|or|ym|em") && !Starts("chore") : Has(2, "ae") || Starts("mc"))
            || ((IsFirst || Has(-1, "a|o|u|e")) && Has(2, "l|r|n|m|b|h|f|v|w| "));

        private readonly string SoundOfGh()
        {
            if (!IsVowel(-1)) return IsFirst && Has(2, "i") ? "J" : "K";
            if (Has(-2, "b|h|d") || Has(-3, "b|h|d") || Has(-4, "b|h") || Has(-1, "i")) return "";
            return Has(-1, "u") && Has(-3, "c|g|l|r|t") ? "F" : "K";
        }

        private readonly (string, int) RuleOfG()
        {
            if (Has(1, "n")) return (_isSlavic || (_at == 1 && IsVowel(-1)) || Has(2, "ey") ? "KN" : "N", 2);
            if (Has(1, "li") && !_isSlavic) return ("KL", 2);
            if (!Has(1, "e|i|y") && !Has(-1, "aggi|oggi")) return ("K", With("g"));
            bool isHard = IsGermanic || Has(1, "et") || (IsFirst && Has(1, "y|es|ep|eb|el|ey|ib|il|in|ie|ei|er"))
                || (Has(1, "er|y") && !Starts("danger|ranger|manger") && !Has(-1, "e|i|rgy|ogy"));
            return (isHard ? "K" : "J", 2);
        }

        private readonly (string, int) RuleOfS() => this[1] switch
        {
            'l' when Has(-1, "i|y") => ("", 1),
            'u' when IsFirst && Starts("sugar") => ("X", 1),
            'h' => (Has(2, "eim|oek|olm|olz") ? "S" : "X", 2),
            'i' when Has(2, "o|a") => ("S", 3),
            'c' when Has(2, "h") => (Has(3, "oo|uy|ed|em") ? "SK" : "X", 3),
            'c' => (Has(2, "i|e|y") ? "S" : "SK", 3),
            _ => (IsLast && Has(-2, "ai|oi") ? "" : "S", With("s|z")),
        };

        private readonly bool IsVowel(int offset) => this[offset] is 'a' or 'e' or 'i' or 'o' or 'u' or 'y';

        private readonly int With(string followers) => Has(1, followers) ? 2 : 1;

        private readonly bool Starts(string choices) => Has(-_at, choices);

        private readonly bool Has(int offset, ReadOnlySpan<char> choices)
        {
            foreach (Range range in choices.Split('|'))
            {
                ReadOnlySpan<char> choice = choices[range];
                int same = 0;
                while (same < choice.Length && this[offset + same] == choice[same]) same++;
                if (same == choice.Length) return true;
            }

            return false;
        }
    }
}
