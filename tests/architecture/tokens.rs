//! A source file as tokens and paths, without comments, strings and test modules.

use proc_macro2::{Delimiter, Spacing, TokenStream, TokenTree};

/// A word or one character of punctuation (`::` is one token), and its line.
#[derive(Clone, Debug)]
pub(crate) struct Token {
    pub(crate) text: String,
    pub(crate) line: usize,
}

/// The tokens of `text` without comments; literals become `""`.
pub(crate) fn tokens(text: &str) -> Vec<Token> {
    let mut tokens = Vec::new();
    flatten(text.parse().expect("Rust"), &mut tokens);
    tokens
}

fn flatten(stream: TokenStream, tokens: &mut Vec<Token>) {
    let mut is_joint = false;
    for tree in stream {
        let line = tree.span().start().line;
        let was_joint = std::mem::take(&mut is_joint);
        let text = match tree {
            TokenTree::Group(group) => {
                let [open, close] = match group.delimiter() {
                    Delimiter::Parenthesis => ["(", ")"],
                    Delimiter::Brace => ["{", "}"],
                    Delimiter::Bracket => ["[", "]"],
                    Delimiter::None => ["", ""],
                };
                let text = open.to_owned();
                let end = group.span_close().start().line;
                tokens.push(Token { text, line });
                flatten(group.stream(), tokens);
                let text = close.to_owned();
                tokens.push(Token { text, line: end });
                continue;
            }
            TokenTree::Literal(_) => "\"\"".to_owned(),
            TokenTree::Ident(word) => word.to_string(),
            TokenTree::Punct(punct) => {
                is_joint = punct.spacing() == Spacing::Joint;
                match (punct.as_char(), tokens.last_mut()) {
                    (':', Some(last)) if was_joint && last.text == ":" => {
                        last.text = "::".to_owned();
                        is_joint = false;
                        continue;
                    }
                    (c, _) => c.to_string(),
                }
            }
        };
        tokens.push(Token { text, line });
    }
}

/// The tokens without items under `#[cfg(test)]`.
pub(crate) fn without_tests(tokens: Vec<Token>) -> Vec<Token> {
    let attribute = ["#", "[", "cfg", "(", "test", ")", "]"];
    let mut kept = Vec::new();
    let mut at = 0;
    while at < tokens.len() {
        let here = tokens[at..].iter().map(|token| token.text.as_str());
        if !here.take(attribute.len()).eq(attribute) {
            kept.push(tokens[at].clone());
            at += 1;
            continue;
        }
        // The item ends with its first `;` outside of brackets, or with the bracket that closes its body.
        let mut depth = 0;
        at += attribute.len();
        while at < tokens.len() {
            match tokens[at].text.as_str() {
                "{" | "(" | "[" => depth += 1,
                "}" | ")" | "]" => depth -= 1,
                _ => {}
            }
            let text = &tokens[at].text;
            at += 1;
            if depth == 0 && (text == ";" || text == "}") {
                break;
            }
        }
    }
    kept
}

/// All paths outside test modules, with their lines: those in `use` trees, with groups expanded, and those in the code.
pub(crate) fn paths(text: &str) -> Vec<(String, usize)> {
    let tokens = without_tests(tokens(text));
    let mut found = Vec::new();
    let mut at = 0;
    while at < tokens.len() {
        if tokens[at].text == "use" {
            at = use_tree(&tokens, at + 1, "", &mut found);
        } else if is_word(&tokens[at]) {
            let line = tokens[at].line;
            let mut path = tokens[at].text.clone();
            at += 1;
            while at + 1 < tokens.len() && tokens[at].text == "::" && is_word(&tokens[at + 1]) {
                path = format!("{path}::{}", tokens[at + 1].text);
                at += 2;
            }
            found.push((path, line));
        } else {
            at += 1;
        }
    }
    found
}

pub(crate) fn is_word(token: &Token) -> bool {
    token
        .text
        .starts_with(|c: char| c.is_alphabetic() || c == '_')
}

/// Parses the `use` tree that starts at `at` and adds its paths, under `prefix`, to `found`. Returns the index after the tree.
pub(crate) fn use_tree(
    tokens: &[Token],
    mut at: usize,
    prefix: &str,
    found: &mut Vec<(String, usize)>,
) -> usize {
    let mut path = prefix.to_owned();
    while at < tokens.len() {
        let line = tokens[at].line;
        match tokens[at].text.as_str() {
            "::" => at += 1,
            "{" => {
                at += 1;
                while at < tokens.len() && tokens[at].text != "}" {
                    at = use_tree(tokens, at, &path, found);
                    at += usize::from(tokens.get(at).is_some_and(|token| token.text == ","));
                }
                return at + 1;
            }
            "as" => at += 2,
            word if word == "*" || is_word(&tokens[at]) => {
                path = match (path.as_str(), word) {
                    ("", _) => word.to_owned(),
                    (_, "self") => path,
                    _ => format!("{path}::{word}"),
                };
                at += 1;
                let ends = tokens.get(at).is_none_or(|token| token.text != "::");
                if ends {
                    found.push((path.clone(), line));
                }
            }
            _ => return at,
        }
    }
    at
}
