printWidth: 140
singleQuote: true
arrowParens: avoid
# Prettier would format htm's templates as HTML. But htm drops the space at a line break, so that would change the text on the page.
embeddedLanguageFormatting: 'off'
